// A failure of Lightning (BOLT 4) as the sender of the onion reads it. The file has no private keys of nodes.

import { openLightningFailure } from '@myelin/privacy/sphinx'
import { all, expectBytes, failed, hex, judge, readJson } from './crypto-vectors.ts'
import type { CaseOutcome } from './suite.ts'

interface FailureFile {
  readonly generate: {
    readonly session_key: string
    readonly failure_message: string
    /** Only the failing node has a key for a MAC. */
    readonly hops: readonly { readonly pubkey: string; readonly um_key?: string }[]
  }
  readonly errorpacket: string
}

export function* returnedFailure(file: string, path: string): Generator<CaseOutcome> {
  const { generate, errorpacket } = readJson<FailureFile>(path)
  yield judge(file, 'opened', () => {
    const nodes = generate.hops.map(({ pubkey }) => ({ publicKey: hex(pubkey) }))
    const opened = openLightningFailure(hex(errorpacket), nodes, hex(generate.session_key))
    const failing = generate.hops.findIndex(({ um_key }) => um_key !== undefined)
    return all(
      expectBytes('message', opened?.message, hex(generate.failure_message)),
      opened?.hop === failing || failed(`blames node ${opened?.hop}`),
    )
  })
}
