// The rules for issuing certificates and revocation lists, in addition to those for a valid path.
// spec/certificate-rules.md says which rule applies where.

/**
 * The set of rules that certificates must meet.
 * - `usual`: RFC 5280, except for rules that many authorities break without harm.
 * - `rfc5280`: exactly the rules of RFC 5280.
 * - `browser`: `usual`, and the Baseline Requirements of the CA/Browser Forum for TLS servers, as
 *   far as a certification path shows whether they are met.
 */
export type Rulebook = 'usual' | 'rfc5280' | 'browser'
