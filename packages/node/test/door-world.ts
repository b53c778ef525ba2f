// An agent with a door, two peers that have joined it, and programs at that door.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { AnyFeature } from '@myelin/feature'
import { createAgent, type DoorLimits, openDoor } from '@myelin/node'
import { type FrameParts, op } from '../src/door/door-frame.ts'
import { type DoorClient, dialDoor } from './door-client.ts'

let agents = 0

/** An agent that others can reach. */
export function listening(
  name: string,
  home?: string,
  features: readonly AnyFeature[] = [],
  isOn = false,
) {
  agents += 1
  return createAgent({
    name,
    features,
    mesh: { isOn },
    listen: [`/memory/door-world-${agents}`],
    ...(home && { home }),
  })
}

export async function openDoorWorld({
  hasHome = false,
  hasMesh = false,
  features = [] as readonly AnyFeature[],
} = {}) {
  const opened = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'myelin-'))
  opened.defer(() => rmSync(folder, { recursive: true }))
  const host = opened.use(
    await listening('host', hasHome ? join(folder, 'home') : undefined, features, hasMesh),
  )
  const alice = opened.use(await listening('alice', undefined, [], hasMesh))
  const bob = opened.use(await listening('bob', undefined, [], hasMesh))
  for (const peer of [alice, bob]) await peer.join(await host.invite())
  const path = join(folder, 'door.sock')
  await opened.use(openDoor(host)).listen(path)
  const program = async (limits: DoorLimits = {}) => {
    const client = dialDoor(path, JSON.stringify({ version: 1, ...limits }))
    assert.equal(await client.outcome(), 'ok')
    return client
  }
  return { host, alice, bob, folder, program, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

let numbers = 1000

/** Starts an operation, and returns `ok` or the code of its failure. */
export function attempt(client: DoorClient, parts: FrameParts, options?: object) {
  numbers += 1
  client.send({ id: numbers, ...parts, ...(options && { options: JSON.stringify(options) }) })
  return client.outcome()
}

export function calling(type: string, params: object = {}): FrameParts {
  return { op: op.call, type, payload: Buffer.from(JSON.stringify(params)) }
}
