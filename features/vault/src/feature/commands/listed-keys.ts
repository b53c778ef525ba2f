// Gets the keys of a vault page by page, because those of a large one do not fit in one answer.

import { MyelinError } from '@myelin/base'
import type { VaultMethods } from '../protocol.ts'

type Method = VaultMethods['vault-keys']

const limit = 2000

export async function* keyPages(
  call: (params: Method['params']) => Promise<Method['result']>,
  { vault, prefix }: { readonly vault: string; readonly prefix: string | undefined },
): AsyncGenerator<readonly string[]> {
  const range = prefix ? { vault, prefix } : { vault }
  let keys: readonly string[]
  try {
    keys = (await call({ ...range, limit })).keys
  } catch (error) {
    if (!isOfOlderDaemon(error)) throw error
    yield (await call(range)).keys
    return
  }
  for (yield keys; keys.length === limit; yield keys)
    keys = (await call({ ...range, limit, after: keys.at(-1) as string })).keys
}

/** Whether a daemon has refused a method or a parameter, as one of an earlier version does. */
export function isOfOlderDaemon(error: unknown): boolean {
  return error instanceof MyelinError && error.code === 'NODE_CONTROL' && error.kind === 'usage'
}
