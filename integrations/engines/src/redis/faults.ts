// Says in the errors of engines what has failed at Redis, and in warnings what is unsafe there.

import { describeError, redactUrls } from '@myelin/base'
import { EngineError } from '../errors.ts'
import { troubleOfSocket } from '../key-values/trouble.ts'
import type { RedisSession } from './session.ts'

export interface Warning {
  readonly says: string
  readonly mend: string
}

/** A login that `hasWorked` may work again, so callers wait for it as they do in an outage. */
export function explained(cause: unknown, title: string, hasWorked: boolean): EngineError {
  if (cause instanceof EngineError) return cause
  const reason = redactUrls(describeError(cause))
  const away = (says: string, problem = `${title} ${says}`): EngineError =>
    new EngineError('ENGINE_UNREACHABLE', `${title} ${says}`, {
      kind: 'recoverable',
      data: { problem },
    })
  if (reason.includes('OOM ')) {
    const message = `the memory of ${title} is full; raise its maxmemory`
    return new EngineError('ENGINE_FULL', message, { kind: 'recoverable' })
  }
  if (/^(?:ASK|TRYAGAIN) /.test(reason))
    return away('is moving the keys to another node; work goes on when the resharding has ended')
  if (/^NOREPLICAS |replicas=/.test(reason)) return away(`has too few replicas: ${reason}`)
  const trouble = troubleOfSocket(cause)
  const isForbidden = /NOPERM|ACL failure|can't (?:run|access|publish)/.test(reason)
  const isLogin = isForbidden || /NOAUTH|WRONGPASS|ERR AUTH/.test(reason)
  if (!isLogin && trouble.kind !== 'refused') return away(`does not answer: ${reason}`, reason)
  const why = isLogin
    ? `${reason}; check user, password and permissions, and add ?sentinel=NAME if it is a sentinel`
    : trouble.message
  if (hasWorked && !isForbidden) return away(`cannot be used: ${why}`, why)
  return new EngineError('ENGINE_REFUSED', `${title} cannot be used: ${why}`, {
    kind: 'usage',
    data: { problem: why },
  })
}

export function* warningsOf(session: RedisSession, title: string): Generator<Warning> {
  const { durability, lacks, replicas } = session
  if (lacks !== undefined)
    yield {
      says: `${title} refuses ${lacks}, so writes wait for no replica, and a failover can lose them`,
      mend: `permit ${lacks} for this user`,
    }
  else if (replicas.areExpected && replicas.count === 0)
    yield {
      says: `${title} has no replica that keeps up, so a failover can lose what it confirms`,
      mend: 'bring a replica back; to stop work while there is none, add replicas=1 to the address',
    }
  if (durability?.risk !== undefined)
    yield {
      says: `${title} can lose confirmed writes in a crash, which durability=relaxed accepts: ${durability.risk}`,
      mend: 'keep a replica on another machine, or use a server that shows appendonly yes and appendfsync always',
    }
}
