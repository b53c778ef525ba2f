// Bundles to and from dtn7-rs, an implementation by others (`npm run install:servers -- --build`).

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { BundleNode, MemoryBundleStore, staticRouter } from '@myelin/dtn'
import { BundleNetwork } from '@myelin/dtn/shell'
import { eventually, freePort, runTool, skipWithoutTool } from '@myelin/testkit'

const skip = skipWithoutTool('dtnd')

/** Their name of each layer, and ours. */
const layers = { tcp: 'tcp/tcpcl', mtcp: 'tcp/mtcp', udp: 'udp/udpcl' } as const

/** Their daemon with us as its neighbour; resolves when it answers. */
async function theirs(t: TestContext, layer: string, neighbour: string) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-dtn7-'))
  const [port, web] = [await freePort(), String(await freePort())]
  const own = ['-n', 'theirs', '-e', 'incoming', '-w', web, '-C', `${layer}:port=${port}`]
  const rest = ['--disable_nd', '-r', 'epidemic', '-j', '1s', '-s', neighbour, '-W', folder]
  const daemon = spawn('dtnd', [...own, ...rest], { stdio: 'ignore' })
  t.after(async () => {
    daemon.kill('SIGKILL')
    await once(daemon, 'close')
    rmSync(folder, { recursive: true })
  })
  const receive = () => runTool('dtnrecv', ['-p', web, '-e', 'incoming'])
  await eventually(async () => (await receive()).code === 0, { withinMs: 90_000, everyMs: 50 })
  const send = (to: string, input: string) => runTool('dtnsend', ['-p', web, '-r', to], { input })
  return { port, send, receive }
}

for (const [layer, path] of Object.entries(layers)) {
  test(`bundles go to dtn7-rs and come from it over ${layer}`, {
    skip,
    tags: ['slow'],
  }, async (t) => {
    const [protocol, name] = path.split('/')
    const parts = { clock: systemClock, random: systemRandom, store: new MemoryBundleStore() }
    const node = new BundleNode({ node: 'dtn://ours/', router: staticRouter(), ...parts })
    const network = new BundleNetwork({ node, clock: systemClock })
    t.after(async () => {
      await network.close()
      await node.close()
    })
    const got: (string | undefined)[] = []
    node.serve('dtn://ours/mail', ({ payload }) => {
      got.push(utf8Decode(payload))
    })
    const address = await network.listen(`/ip4/127.0.0.1/${protocol}/0/${name}`)
    const ours = `${layer}://127.0.0.1:${address.split('/')[4]}/ours`
    const { port, send, receive } = await theirs(t, layer, ours)
    network.keep(`/ip4/127.0.0.1/${protocol}/${port}/${name}/dtn/theirs`)
    const long = 'x'.repeat(layer === 'udp' ? 500 : 500_000)
    await send('dtn://ours/mail', long)
    await eventually(() => got.length > 0, { withinMs: 90_000, everyMs: 50 })
    assert.equal(got[0], long)
    const payload = utf8Encode('hello from here')
    await node.send({ destination: 'dtn://theirs/incoming', payload, lifetimeMs: 60_000 })
    await eventually(async () => (await receive()).stdout === 'hello from here', {
      withinMs: 90_000,
      everyMs: 50,
    })
  })
}
