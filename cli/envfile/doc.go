// Package envfile reads the variables of --env and --env-file.
//
// A file has the forms that Docker, dotenv and shells share:
//
//	# a comment
//	export NAME = value   # "export" and the blanks are optional
//	NAME='as it is, over any number of lines'
//	NAME="the same, but with the escapes \n \r \t \" \\ \$"
//	NAME                  # the value that it has on this machine
//
// Nothing is executed or expanded. No message has a value or any text of a file, because
// a wrong line may be a part of a secret.
//
// It imports only api and internal.
package envfile
