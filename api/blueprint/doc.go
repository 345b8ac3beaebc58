// Package blueprint holds ready specifications for people who have not written one yet.
//
//	NAME.yaml             ──▶ [All] ──────────▶ vcnctl reserve --blueprint, vcnctl blueprint show, the catalogue in a browser
//	how many people?      ──▶ [Course], [Name] ──▶ vcnctl blueprint course, the form of a course
//
// They lack users: whoever reserves adds an account and its keys. Their comments are read by whoever saves
// and edits them. [WithVolume] makes the data volume for the homes together with a booking.
package blueprint
