// Gets the keys of a vault page by page, because those of a large one do not fit in one answer.

import type { VaultMethods } from '../protocol.ts'

type Method = VaultMethods['vault-keys']

const limit = 2000

export async function* keyPages(
  call: (params: Method['params']) => Promise<Method['result']>,
  { vault, prefix }: { readonly vault: string; readonly prefix: string | undefined },
): AsyncGenerator<readonly string[]> {
  const range = prefix ? { vault, prefix } : { vault }
  let { keys } = await call({ ...range, limit })
  for (yield keys; keys.length === limit; yield keys)
    keys = (await call({ ...range, limit, after: keys.at(-1) as string })).keys
}
