import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import {
  BundleNode,
  type Endpoint,
  epidemicRouter,
  MemoryBundleStore,
  type Router,
  staticRouter,
} from '@myelin/dtn'
import { BundleNetwork, type BundleTlsOptions, parseLayerAddress } from '@myelin/dtn/shell'
import { runTool, skipWithoutTool } from '@myelin/testkit'

interface Place {
  readonly node: BundleNode
  readonly network: BundleNetwork
  readonly mail: AsyncGenerator<string>
}

function place(
  t: TestContext,
  name: string,
  tls?: BundleTlsOptions,
  router: Router = epidemicRouter(),
): Place {
  const node = new BundleNode({
    node: `dtn://${name}/`,
    clock: systemClock,
    random: systemRandom,
    store: new MemoryBundleStore(),
    router,
  })
  const network = new BundleNetwork({ node, clock: systemClock, tls })
  t.after(async () => {
    await network.close()
    await node.close()
  })
  const waiting: string[] = []
  let wake = () => {}
  node.serve(`dtn://${name}/mail`, ({ payload }) => {
    waiting.push(utf8Decode(payload) ?? '')
    wake()
  })
  async function* mail() {
    for (;;) {
      while (waiting.length > 0) yield waiting.shift() ?? ''
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    }
  }
  return { node, network, mail: mail() }
}

const note = (text: string, destination: Endpoint) => ({
  destination,
  payload: utf8Encode(text),
  lifetimeMs: 60_000,
})

test('bundles go both ways over TCPCL, through a node between', async (t) => {
  const [a, b, c] = ['a', 'b', 'c'].map((name) => place(t, name)) as [Place, Place, Place]
  const address = await b.network.listen('/ip4/127.0.0.1/tcp/0/tcpcl')
  a.network.keep(address)
  c.network.keep(address)
  const long = 'x'.repeat(3_000_000)
  await a.node.send(note(long, 'dtn://c/mail'))
  assert.equal((await c.mail.next()).value, long)
  await c.node.send(note('thanks', 'dtn://a/mail'))
  assert.equal((await a.mail.next()).value, 'thanks')
})

for (const layer of ['tcp/0/mtcp', 'udp/0/udpcl']) {
  test(`bundles arrive over ${layer.slice(6)}, where nobody confirms`, async (t) => {
    const a = place(t, 'a', undefined, staticRouter())
    const b = place(t, 'b')
    const address = await b.network.listen(`/ip4/127.0.0.1/${layer}`)
    assert.throws(() => a.network.keep(address), { code: 'NODE_BUNDLES' })
    await a.node.send(note('y'.repeat(5_000), 'dtn://b/mail'))
    a.network.keep(`${address}/dtn/b`)
    assert.equal((await b.mail.next()).value, 'y'.repeat(5_000))
    // Ours until its time is over: it may have been lost.
    assert.equal(a.node.usage.bundles, 1)
  })
}

async function certificates(t: TestContext, ...names: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-bundle-tls-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const read = (name: string) => readFileSync(join(folder, name), 'utf8')
  for (const name of names) {
    const san = `subjectAltName=otherName:1.3.6.1.5.5.7.8.11;IA5:dtn://${name}/`
    const words = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes']
    const out = [
      '-keyout',
      `${name}.key`,
      '-out',
      `${name}.crt`,
      '-days',
      '2',
      '-subj',
      `/CN=${name}`,
    ]
    const { code, stderr } = await runTool('openssl', [...words, ...out, '-addext', san], {
      cwd: folder,
    })
    assert.equal(code, 0, stderr)
  }
  const ca = names.map((name) => read(`${name}.crt`)).join('')
  return (name: string): BundleTlsOptions => ({
    key: read(`${name}.key`),
    cert: read(`${name}.crt`),
    ca,
  })
}

test('with TLS a node is who its certificate names', {
  skip: skipWithoutTool('openssl'),
}, async (t) => {
  const tls = await certificates(t, 'a', 'b')
  const a = place(t, 'a', tls('a'))
  const b = place(t, 'b', tls('b'))
  const address = await b.network.listen('/ip4/127.0.0.1/tcp/0/tcpcl')
  a.network.keep(`${address}/dtn/b`)
  await a.node.send(note('in private', 'dtn://b/mail'))
  assert.equal((await b.mail.next()).value, 'in private')
  // One that has the certificate of `a` and says that it is `c`, and one without any.
  const liar = place(t, 'c', tls('a'))
  const open = place(t, 'd')
  for (const one of [liar, open]) one.network.keep(address)
  await new Promise((resolve) => setTimeout(resolve, 300))
  assert.deepEqual(b.node.neighbours, ['dtn://a/'])
})

test('whoever speaks something else is cut off', async (t) => {
  const b = place(t, 'b')
  for (const layer of ['tcpcl', 'mtcp']) {
    const address = parseLayerAddress(await b.network.listen(`/ip4/127.0.0.1/tcp/0/${layer}`))
    const socket = connect(address?.port ?? 0, '127.0.0.1')
    socket.on('error', () => {})
    // The beginning of a TLS handshake.
    socket.write(Uint8Array.of(0x16, 3, 1, 2, 0, 1, 0, 1))
    socket.resume()
    await new Promise((resolve) => socket.once('close', resolve))
  }
})
