/** The attached client. Programs get it as `attachAgent` of `myelin`. */

export { attach } from './attach.ts'
export type { AttachedCore, AttachOptions, CommonCore } from './attached-agent.ts'
