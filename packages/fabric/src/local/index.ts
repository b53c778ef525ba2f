/** Traffic between the programs of one agent. Only an agent that has a door loads it. */

export { LocalProgram } from './local-program.ts'
export { LocalPrograms } from './local-programs.ts'
export { forPeersOnly } from './peer-handlers.ts'
