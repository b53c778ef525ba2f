/**
 * What the holder of an anonymous credential needs of its authority.
 */
export { loadHeld } from '../client/held-certificate.ts'
export { askCredential } from './credential-client.ts'
export { decodeCredential, encodeCredential } from './credential-messages.ts'
