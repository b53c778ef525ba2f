// A receiving folder, whose senders are the test.

import { hash } from 'node:crypto'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'
import { FolderService } from '../src/files/folder-service.ts'
import { type Entry, writeManifest } from '../src/files/manifest.ts'
import { sendFiles } from '../src/files/send-files.ts'
import { listSource } from '../src/files/source-files.ts'
import { readLine, refuse } from '../src/protocol.ts'
import { StreamLink } from '../src/stream-link.ts'
import { streamPair } from './memory-links.ts'

export const digest = hash('sha256', 'abc')
export const manifestOf = (entries: Entry[]) => ({ source: digest, version: digest, entries })

/** The quota has three blocks: for the folder of a transfer, its checksums and one file. */
export function receiving(t: TestContext, blocks = 3) {
  const root = fs.mkdtempSync(join(tmpdir(), 'myelin-folder-'))
  const [folder, clock] = [join(root, 'in'), new VirtualClock(Date.UTC(2026, 0, 2, 3, 4, 5))]
  const service = new FolderService({ folder, quotaBytes: blocks * 4096 }, clock)
  t.after(() => {
    service.close()
    fs.rmSync(root, { recursive: true })
  })
  const connect = async (peerName: string, check = () => {}) => {
    const [near, far] = streamPair()
    const [link, own] = [new StreamLink(near), new StreamLink(far)]
    const ended = service
      .serve({ link: own, peer: peerName as AgentId, peerName, check, tell() {}, async audit() {} })
      .then(
        () => own.close(),
        (error) => refuse(own, error),
      )
    await readLine(link, {})
    return { link, ended }
  }
  const sourceOf = (name: string, bytes: number) => {
    fs.writeFileSync(join(root, name), Buffer.alloc(bytes))
    return listSource({ path: join(root, name), signal: t.signal })
  }
  const send = async ({ name = 'a', bytes = 1, peer = 'bob', check = () => {} } = {}) =>
    await sendFiles((await connect(peer, check)).link, await sourceOf(name, bytes), () => {})
  const begin = async (peer: string) => {
    const sender = await connect(peer)
    await writeManifest(sender.link, manifestOf([{ path: 'a', bytes: 3 }]))
    await readLine(sender.link, {})
    return sender
  }
  return { root, folder, clock, connect, sourceOf, send, begin }
}
