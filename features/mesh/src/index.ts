/** The mesh of an agent: its members, their messages and anycast. */

export type { AgentMesh } from './agent-mesh.ts'
export type { AnycastOptions } from './anycast.ts'
export { askForCertificate, serveCertificates } from './certificate-question.ts'
export { type LocalPool, localPool } from './local-pool.ts'
export type { RunningMesh } from './running-mesh.ts'
