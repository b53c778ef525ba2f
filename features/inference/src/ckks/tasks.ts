// What the thread of a client or a server does.

import type { Circuit } from './dense-layer.ts'
import { Evaluation } from './evaluation.ts'
import { KeyHolder } from './key-holder.ts'
import type { Layout } from './layout.ts'
import { Scheme } from './scheme.ts'
import type { Framed } from './seal-form.ts'

/** A client has only the layout. */
export type ThreadData = { readonly layout: Layout } & Partial<Circuit>

export type CkksTasks = {
  /** Loads SEAL. */
  start(input: undefined): Promise<void>
  key(part: number): Promise<Uint8Array>
  encrypt(inputs: Float32Array): Promise<Uint8Array>
  decrypt(input: { answer: Framed; rows: number }): Promise<Float32Array | undefined>
  keep(input: { client: string; part: number; key: Framed }): Promise<'ok' | 'malformed'>
  forget(client: string): Promise<void>
  answer(input: { client: string; query: Framed }): Promise<Uint8Array | 'forgotten' | 'malformed'>
}

export function ckksTasks({ layout, layers = [] }: ThreadData): CkksTasks {
  const scheme = once(() => Scheme.open(layout))
  const holder = once(async () => new KeyHolder(await scheme()))
  const evaluation = once(async () => new Evaluation(await scheme(), layers))
  return {
    start: async () => void (await scheme()),
    key: async (part) => (await holder()).key(part),
    encrypt: async (inputs) => (await holder()).encrypt(inputs),
    decrypt: async ({ answer, rows }) => (await holder()).decrypt(answer, rows),
    keep: async ({ client, part, key }) => (await evaluation()).keep(client, part, key),
    forget: async (client) => (await evaluation()).forget(client),
    answer: async ({ client, query }) => (await evaluation()).answer(client, query),
  }
}

function once<Value>(make: () => Promise<Value>): () => Promise<Value> {
  let made: Promise<Value> | undefined
  return () => {
    made ??= make()
    return made
  }
}
