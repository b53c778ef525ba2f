/** Encrypted datagrams over UDP, to one peer or to a multicast group. */

export { Datagrams } from './datagrams.ts'
