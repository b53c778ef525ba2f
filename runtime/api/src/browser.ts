// The published names of `myelin/browser`.

export { type Contract, contract } from '@myelin/base/contracts'
export {
  type BrowserAgent,
  BrowserError,
  type BrowserErrorCode,
  type CreateAgentOptions,
  createAgent,
  type JoinOptions,
  jsonType,
  Refusal,
  reply,
  type TrustedPeer,
} from '@myelin/browser'
