// The ML-DSA key with which an agent proves itself in sessions, and its binding, which is signed
// again when half of its validity is over.

import {
  type Clock,
  choreClock,
  describeError,
  type Logger,
  type Random,
  type Store,
  type Timer,
} from '@myelin/base'
import { fileKeys, openOrMake, type SigningKey } from '@myelin/identity'
import { type OwnBinding, signBinding } from '@myelin/session'
import type { Home } from './home.ts'

const label = 'post-quantum'
/** How the names of its documents in a home begin. */
export const postQuantumKeyPrefix = `keys/${label}.`
const lookMs = 3_600_000

interface KeyFiles {
  readonly store: Store
  readonly passphrase: string | undefined
  readonly random: Random
}

/** Creates the key if it is wanted. One that exists is used in any case, because peers have pinned it. */
export function openPostQuantumKey(
  location: KeyFiles,
  wanted: 'off' | 'ml-dsa-65' | 'ml-dsa-87' = 'off',
): Promise<SigningKey | undefined> {
  const provider = fileKeys(location)
  return openOrMake(
    async () =>
      (await provider.open(label)) ??
      (wanted === 'off' ? undefined : await provider.generate(label, wanted)),
  )
}

export interface KeptBinding extends Disposable {
  current(): OwnBinding
}

export async function keepBinding(
  { keys }: Pick<Home, 'keys'>,
  key: SigningKey,
  { clock, random, logger }: { clock: Clock; random: Random; logger: Logger },
): Promise<KeptBinding> {
  const sign = async () => {
    const nowMs = clock.wallMs()
    const binding = await signBinding(keys, key, { random, nowMs })
    return { binding, fromMs: nowMs, dueMs: (nowMs + binding.expiresMs) / 2 }
  }
  let kept = await sign()
  let timer: Timer
  const renew = async () => {
    const nowMs = clock.wallMs()
    // The clock may have been set back.
    if (nowMs >= kept.dueMs || nowMs < kept.fromMs) kept = await sign()
  }
  const plan = () => {
    timer = choreClock(clock).setTimer(lookMs, () => {
      plan()
      renew().catch((error) => {
        logger.log('warn', 'binding-signing-failed', { reason: describeError(error) })
      })
    })
  }
  plan()
  return { current: () => kept.binding, [Symbol.dispose]: () => timer.cancel() }
}
