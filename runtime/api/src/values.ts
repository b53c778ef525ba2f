// The names of `myelin` that a program may use before it has an agent. `import 'myelin'` loads only these, and the code behind
// the other functions at their first call.

export { MyelinError, NodeError } from '@myelin/base'
export { contract } from '@myelin/base/contracts'
export { Refusal, reply } from '@myelin/fabric'
export { inMesh } from '@myelin/node'
export { jsonType } from '@myelin/wire'
