// Keeps why the latest join has reached no address, so that `myelin doctor` can name the cause.

import { MyelinError, type Store, utf8Decode, utf8Encode } from '@myelin/base'

interface FailedJoin {
  /** Unix time in ms. */
  readonly atMs: number
  readonly reason: string
}

const key = 'failed-join.json'

/** `error` is undefined after a success. Never rejects, because the caller needs the result of the join. */
export async function noteJoin(store: Store, atMs: number, error?: unknown): Promise<void> {
  if (error instanceof MyelinError && /^(?:FABRIC_UNREACHABLE|TRANSPORT_)/.test(error.code)) {
    const failed: FailedJoin = { atMs, reason: error.message }
    await store.put(key, utf8Encode(JSON.stringify(failed))).catch(() => {})
  } else if (await failedJoin(store)) await store.delete(key).catch(() => {})
}

export async function failedJoin(store: Store): Promise<FailedJoin | undefined> {
  try {
    const bytes = await store.get(key)
    const { atMs, reason } = bytes ? JSON.parse(utf8Decode(bytes) ?? '') : ({} as FailedJoin)
    return typeof atMs === 'number' && typeof reason === 'string' ? { atMs, reason } : undefined
  } catch {
    return undefined
  }
}
