// Package auth says who a caller is and what they may do. identity has certificates, tokens and rights, login
// talks to login providers, and seal encrypts secrets.
package auth
