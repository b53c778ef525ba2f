// The published names of `myelin/histories`.

export {
  type CasRegisterCall,
  type CheckOptions,
  casRegister,
  checkHistory,
  drawHistory,
  type HistoryVerdict,
  type KeyValueCall,
  keyValueStore,
  type Model,
  type Operation,
  type RegisterCall,
  register,
  type Value,
} from '@myelin/testkit/histories'
