// Brings the records of groups from format 1 to 2. They are encrypted, and a page keeps them without a home, so the list
// of groups states their format. A record that cannot be read stays as it is, for its reader to set aside.

import { ByteWriter, utf8Decode, utf8Encode } from '@myelin/base'
import { seenMessagesMax } from '../limits.ts'
import type { Changes } from '../storage/group-records.ts'

type Records = readonly (readonly [key: string, value: Uint8Array])[]

/** Returns the changes, apart from the list of groups. */
export function recordsToFormat2(records: Records, nowMs: number): Changes {
  const changes: Changes = new Map()
  for (const [key, bytes] of records) {
    if (/^\w+\/change\//.test(key))
      rewrite<object>(changes, [key, bytes], (change) => ({ order: 0, ...change }))
    // 0.4.0 stored a gap for each loop over the messages that was left.
    if (/^\w+\/gaps$/.test(key))
      rewrite<{ reason: string }[]>(changes, [key, bytes], (gaps) =>
        gaps.filter(({ reason }) => reason !== 'abandoned'),
      )
  }
  const seen = records.filter(([key]) => /^\w+\/seen\//.test(key))
  for (const [group, ids] of Map.groupBy(seen, ([key]) => key.split('/')[0])) {
    const forgottenKey = `${group}/forgotten/any`
    const known = records.find(([key]) => key === forgottenKey)?.[1]
    // Before 0.3.0, an id had an empty record. Its message was sent before the first start of a later version.
    const sentMs = known ?? new ByteWriter(8).u53(nowMs).finish()
    const bare = ids.filter(([, bytes]) => bytes.length === 0)
    const record = new ByteWriter(17).u53(0).u8(0).put(sentMs).finish()
    for (const [key] of bare) changes.set(key, undefined).set(`${key}-any`, record)
    if (bare.length > 0 && ids.length >= seenMessagesMax) changes.set(forgottenKey, sentMs)
  }
  return changes
}

/** In the first release, the keys with which others may add this agent had no date. */
export function listToFormat2(list: { readonly keys?: unknown }, nowMs: number): object {
  const dated = (keys: object[]) => keys.map((one) => ({ madeMs: nowMs, ...one }))
  return Array.isArray(list.keys) ? { ...list, keys: dated(list.keys) } : list
}

function rewrite<Value>(
  changes: Changes,
  [key, bytes]: Records[number],
  convert: (value: Value) => unknown,
): void {
  try {
    changes.set(key, utf8Encode(JSON.stringify(convert(JSON.parse(utf8Decode(bytes) ?? '')))))
  } catch {
    // Its reader reports it.
  }
}
