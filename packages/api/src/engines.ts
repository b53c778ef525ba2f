// The published names of `myelin/engines`.

export {
  EngineError,
  type EngineErrorCode,
  engineKeepers,
  type KeyValuesOptions,
  type MailEngine,
  type NatsOptions,
  nats,
  openEngine,
  openKeyValues,
  type RedisOptions,
  redis,
  type Taking,
} from '@myelin/engines'
