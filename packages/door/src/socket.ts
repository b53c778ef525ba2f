/** The sockets and pipes of the door. They need Node.js, so the embedded agent must not import them. */

export { doorKey } from './command/door-key.ts'
export { doorAddress, doorPath } from './protocol/door-address.ts'
export { dialDoor, isDoorOpen, listenForDoor, relay } from './serving/door-relay.ts'
export { directReadOf } from './serving/standard-input.ts'
