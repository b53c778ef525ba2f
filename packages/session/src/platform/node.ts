// The parts of sessions that web pages have no use for. package.json chooses browser.ts for them.

export { noteReceived } from '@myelin/base/system'
export { acceptLargeRecords, inviteLargeRecords } from '../messages/large-records.ts'
export { beginProof } from '../post-quantum/proof.ts'
export { Mover } from '../roaming/mover.ts'
export { RoamingStream } from '../roaming/roaming-stream.ts'
export { Lanes } from '../streams/lanes.ts'
