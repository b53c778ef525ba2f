// Post-quantum keys that peers take from certificates, below a root of SLH-DSA.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { memoryStore, systemRandom as random } from '@myelin/base/system'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { AgentKeys, saveAgentKeys } from '@myelin/identity'
import { coreOf, createAgent } from '@myelin/node'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'

const slow = { skip: skipWithoutTool('openssl-hybrid'), tags: ['slow'] }
const root = mkdtempSync(join(tmpdir(), 'myelin-post-quantum-'))
after(() => rmSync(root, { recursive: true, force: true }))
const keys = AgentKeys.generate(random)
const listen = ['/ip4/127.0.0.1/tcp/0']

async function homeOfAlice() {
  const store = memoryStore()
  await saveAgentKeys(keys, { store, random })
  return store
}

/** Alice with a certificate that names her key, and ways to meet a Bob who has never seen her. */
async function certify(rootAlgorithm: string, issuerAlgorithm: string) {
  const cwd = mkdtempSync(join(root, 'ca-'))
  const run = (line: string) => runMyelin([...line.split(' '), '--ca', 'ca'], { cwd })
  const done = async (line: string) => {
    const { code, stderr } = await run(line)
    assert.equal(code, 0, stderr)
  }
  const store = await homeOfAlice()
  const first = await createAgent({ store, keys: { postQuantum: 'ml-dsa-87' } })
  const { postQuantumKey } = first.security
  await first.close()
  await done(`ca init --algorithm ${rootAlgorithm}`)
  await done(`ca intermediate europe --algorithm ${issuerAlgorithm}`)
  await done(`ca issue alice --agent ${keys.agent} --post-quantum-key ${postQuantumKey} --can all`)
  const [anchorsFile, chainFile] = [join(cwd, 'ca', 'root.pem'), join(cwd, 'alice.pem')]
  const meet = async (
    postQuantumPeers: 'pin' | 'require-known',
    impostor?: 'off' | 'ml-dsa-65',
  ) => {
    await using bob = await createAgent({
      listen,
      session: { postQuantumPeers },
      certificates: { anchorsFile, admission: 'accept' },
    })
    await using caller = await createAgent({
      store: impostor === undefined ? store : await homeOfAlice(),
      keys: { postQuantum: impostor ?? 'off' },
      certificates: { chainFile },
      trust: [{ agent: bob.id }],
    })
    const pin = () => coreOf(bob).security.access.postQuantum.pins.get(keys.agent)
    return await caller.connect(bob.addresses[0] ?? '').then(
      () => (pin()?.key === postQuantumKey ? pin()?.source : 'no pin'),
      ({ code }) => code,
    )
  }
  return { run, meet, anchorsFile, chainFile }
}

test(
  'a peer takes the key from a certificate, and a copy of that admits no impostor',
  slow,
  async () => {
    verifies('R283', 'R267', 'R115', 'R162')
    const { meet, anchorsFile, chainFile } = await certify('slh-dsa-sha2-128s', 'ml-dsa-87')
    const words = ['verify', '-CAfile', anchorsFile, '-untrusted', chainFile, chainFile]
    assert.match((await runTool('openssl-hybrid', words)).stdout, /: OK/)
    assert.equal(await meet('require-known'), 'certificate')
    assert.equal(await meet('pin', 'off'), 'SESSION_POST_QUANTUM_KEY')
    assert.equal(await meet('pin', 'ml-dsa-65'), 'SESSION_POST_QUANTUM_KEY')
  },
)

test(
  'one classical authority in the chain makes the key no better than one that was met',
  slow,
  async () => {
    const { meet, run } = await certify('ed25519', 'ml-dsa-65')
    assert.equal(await meet('require-known'), 'SESSION_POST_QUANTUM_KEY')
    assert.equal(await meet('pin'), 'met')
    assert.match((await run('ca issue bob --post-quantum-key abc')).stderr, /64 hexadecimal digits/)
  },
)

test(
  'an agent says if its certificate names another key, and a pin gives no trust',
  slow,
  async () => {
    const cwd = mkdtempSync(join(root, 'gus-'))
    const run = (line: string) => runMyelin(line.split(' '), { cwd })
    const other = 'ab'.repeat(32)
    for (const line of ['init gus', 'ca init', 'ca intermediate europe']) await run(line)
    await using server = startMyelin('ca serve --http 127.0.0.1:0 --https 127.0.0.1:0'.split(' '), {
      cwd,
    })
    const [url] = /https:\/\/[\d.:]+/.exec(await server.line(/https:\/\//)) ?? []
    const token = (await run(`ca token gus --at ${url} --post-quantum-key ${other}`)).stdout.trim()
    const enrolled = await run(`enrol ${token}`)
    assert.notEqual(enrolled.code, 0)
    assert.match(enrolled.stderr, /names the post-quantum key abab/)
    await using daemon = startMyelin(['up', '--listen', ...listen], { cwd })
    await daemon.line(/\/p2p\//)
    assert.match((await run('doctor')).stdout, /names the post-quantum key abab/)

    const listed = async () => JSON.parse((await run('trust list --json')).stdout)
    await run(`trust pin ${keys.agent} ${other}`)
    assert.deepEqual(await listed(), {
      trusted: [],
      otherPins: [{ agent: keys.agent, key: other, source: 'manual' }],
    })
    await run(`trust pin ${keys.agent} none`)
    assert.deepEqual(await listed(), { trusted: [] })
  },
)
