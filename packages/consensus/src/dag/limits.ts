// The limits of the DAG.

import { assertLimits, kib, mib } from '@myelin/base'
import { snapshotBytesMax } from '../limits.ts'

/** Bytes of the value of one vertex. */
export const valueBytesMax = 4 * kib

/** Vertices on which one builds. */
export const parentsMax = 16

/** Undecided vertices of one author. Others refuse what is beyond that. */
export const openOfAuthorMax = 32

/** The latest sequence numbers of each author for which members know the vertex. */
export const sequencesKept = 128

/** Votes of one member for places that this one does not know yet. */
export const earlyVotesMax = 64

/** Decided vertices that others have replaced, and on which new ones can still build. */
export const replacedKept = 4096

/** Their latest certificates, for authors that have not heard of them. */
export const certificatesKept = 1024

/** Certificates in one answer to a member that lags behind. */
export const newsMax = 64

/** Bytes of all certificates that a member keeps. Each member may fill its share. */
export const certificatesBytesMax = 128 * mib

/** The latest round to which a member follows others. It leaves room for all rounds that time can add. */
export const followedRoundMax: number = 2 ** 48

/** Vertices and certificates that one member gets for its questions in a tick. */
export const answersPerTickMax = 512

assertLimits(answersPerTickMax >= 2 * newsMax, 'a member that lags behind must get on')

assertLimits(
  certificatesBytesMax < snapshotBytesMax,
  'all certificates must fit into a snapshot, with the votes that are under way',
)
