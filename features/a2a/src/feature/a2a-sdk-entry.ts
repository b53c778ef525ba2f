// What the feature and its commands need of the modules that import the A2A SDK. `withSdk` loads
// this module by its file name, so it is an entry of each build.

export { RemoteAgent } from '../remote-agent.ts'
export { TaskDatabase } from '../tasks/task-database.ts'
export { openA2aServer } from './a2a-server.ts'
