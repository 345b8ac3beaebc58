package bootstrap

import "vcn/api"

func wrongFlag(flag, value, want string) error {
	return api.FieldError{Field: "--" + flag, Value: value, Want: want}
}
