// The limits of datagram channels and multicast groups.

import { assertLimits, mib } from '@myelin/base'

/**
 * UDP payload in bytes: the default, the minimum and the maximum (RFC 9000 §14.1, RFC 768 over
 * IPv4).
 */
export const datagramBytesDefault = 1_200
export const datagramBytesMin = 256
export const datagramBytesMax = 65_507

/** Channels of one agent, and channels with one peer. */
export const channelsMax = 4_096
export const channelsOfPeerMax = 16
/** UDP addresses on which one agent listens, and addresses that it tells a peer. */
export const socketsMax = 8
export const addressesMax = 4
export const addressBytesMax = 256
/** Addresses of one peer that a channel remembers, proved or not. */
export const pathsMax = 8
/**
 * How many bytes may go to an unproved address for each authenticated byte that came from it (RFC
 * 9000 §8.1).
 */
export const amplificationMax = 3
/** Challenges to an address that a peer named, before anything came from it; the delays double. */
export const challengesAnnouncedMax = 5
export const challengeFirstWaitMs = 200
/** Challenges of one channel, and of all channels together. */
export const challengeRateOfChannel = { perSecond: 5, burst: 20 }
export const challengeRate = { perSecond: 200, burst: 400 }
/** Time in which a channel has to find a working address, in ms. */
export const validationTimeoutMs = 10_000
/** An address that was silent for this long has to prove itself again. */
export const pathValidMs = 60_000
/**
 * After this much silence a channel sends a datagram, so that address translators (NAT) keep its
 * mapping.
 */
export const keepAliveMs = 15_000
/** Bytes that may be encrypted with one key. */
export const datagramBytesPerKeyMax = 2 ** 36
/**
 * Forged datagrams after which a channel ends (RFC 9001 §6.6, the lower limit of the two ciphers).
 */
export const forgeriesMax = 2 ** 36
/** Messages that wait for a reader; later ones are dropped. */
export const datagramsWaitingMax = 1_024
/**
 * Bytes of datagrams that waiting messages may keep in memory. If datagrams are large, fewer
 * messages wait.
 */
export const waitingBytesMax = 4 * mib

/** Groups that one agent owns or has joined, and members of one group. */
export const groupsMax = 64
export const membersMax = 65_536
/** Members that leave within this time cause one new key together. */
export const rekeyWaitMs = 1_000
/** How long the last key is still accepted after a member has left or lost its session. */
export const generationGraceMs = 1_000
export const generationGraceMsMax = 5_000

assertLimits(datagramBytesMin <= datagramBytesDefault, 'the default must be allowed')
assertLimits(
  channelsOfPeerMax <= channelsMax,
  'one peer cannot have more channels than all peers together',
)
assertLimits(addressesMax <= pathsMax, 'all addresses that a peer names are remembered')
assertLimits(datagramBytesMax <= waitingBytesMax, 'a datagram of any size fits the queue')
assertLimits(generationGraceMs <= generationGraceMsMax, 'the default must be allowed')
