// Package sitepolicy works out which defaults a site gets when it is upgraded from a release before 0.7.
//
// Those releases left several protections off, and stored no difference between "off" and "not set". So a setting
// counts as the operator's choice if it is on, or if an event says that it was changed. The state machine applies the
// result, and vcnctl shows it before the upgrade.
//
// It imports only api.
package sitepolicy
