/** What an agent serves to commands and programs on its machine. */

export { type Control, connectControl } from './control/control-client.ts'
export type { ControlMethods } from './control/control-protocol.ts'
export type { ControlMail, ControlReceived, ControlStatus } from './control/control-results.ts'
export { knownName } from './control/known-name.ts'
export { handlerPatienceMs } from './control/limits.ts'
export { localControl } from './control/local-control.ts'
export { PeerKeeper } from './control/peer-keeper.ts'
export { openDoor } from './door/serve-door.ts'
export { serveHome } from './door/serve-home.ts'
export { answerUsualTypes, type Daemon, type DaemonOptions, runDaemon } from './service/daemon.ts'
export { firewallRules } from './service/firewall.ts'
export { keepHeapRoomy } from './service/heap-room.ts'
export { shareProgress } from './service/shared-progress.ts'
export {
  keepUserName,
  markUnnamed,
  runningUserHome,
  takeUserHome,
  takeUserHomeForUp,
  type UserAgent,
  userAgents,
} from './service/user-agents.ts'
