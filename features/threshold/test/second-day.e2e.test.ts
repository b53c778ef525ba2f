// An authority of 2 of 3 with ten agents is off for a week, and then loses one member after another.
// All require certificates, and operators type only the commands of the guide.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fileStore } from '@myelin/base/system'
import { encodeSpki } from '@myelin/crypto'
import { entryFor } from '@myelin/fixtures/certificates/threshold-samples'
import { Machine, until } from '@myelin/fixtures/duties'
import { publicKeyOf, type SigningKey } from '@myelin/identity'
import {
  decodeCertificate,
  decodePemChain,
  encodeName,
  encodePem,
  makeCertificate,
} from '@myelin/identity/x509'
import { createAgent } from '@myelin/node'
import { eventually, freePort, skipWithoutTool, verifies } from '@myelin/testkit'
import { approved, done, refused } from './operators.ts'
import { keyFrom, type StolenShare, shareIn } from './stolen-shares.ts'

verifies('R204')

const lifetimeMs = 20 * 60_000

const opened = new AsyncDisposableStack()
after(() => opened.disposeAsync())
const root = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-second-day-'))).path
const labs = Array.from({ length: 10 }, (_, at) => `lab-${at}`)
const all = ['ann', 'bob', 'cem', 'dia', ...labs].map((name) => opened.use(new Machine(root, name)))
const [ann, bob, cem, dia, ...agents] = all as [Machine, Machine, Machine, Machine, ...Machine[]]
const [http, https] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
const serve = `ca serve --http ${http} --https ${https}`
const survivors = all.filter((one) => one !== cem)
let hasFailed = false
let lost: StolenShare
let backedUp: StolenShare
const rootShare = ({ home }: Machine) => shareIn(fileStore(home), 'root-1')

step('eight days ago, all have enrolled', async () => {
  for (const machine of all) {
    Object.assign(machine, { lifetimeMs, environment: daysAgo(8) })
    await machine.ok('init', machine.name)
    machine.listen.push(`/ip4/127.0.0.1/tcp/${await freePort()}`)
    await machine.restart()
  }
  for (const [at, guest] of all.slice(0, 4).entries())
    for (const host of all.slice(0, at))
      await guest.call('join', { token: (await host.call('invite', {})).token })
  await done(ann, [bob, cem], `ca init --members bob,cem --threshold 2 --url http://${http}`)
  await done(ann, [bob, cem], 'ca intermediate europe')
  await (await approved(ann, [bob, cem], serve)).line(/enrolment, renewal/)
  for (const machine of all)
    await machine.ok(
      'enrol',
      await done(ann, [bob], `ca token ${machine.name} --at https://${https}`),
    )
  for (const machine of all) await machine.kill()
  lost = await rootShare(cem)
  backedUp = await rootShare(bob)
  await cem.lose()
})

step('all renew their expired certificates', async () => {
  for (const machine of survivors) {
    machine.environment = {}
    machine.settings['certificates.admission'] = 'require'
    await machine.restart()
  }
  await ann.start(...serve.split(' ')).line(/enrolment, renewal/)
  const { stderr } = await ann.run('ca', 'show')
  assert.match(stderr, /cem does not answer.*ca reshare --members.*lab-9 have lapsed.*ca recover/s)
  assert.ok(survivors.every((one) => certificateOf(one).notAfterMs < Date.now()))
  const doctor = async (at: Machine) => (await at.run('doctor')).stdout
  await until(async () =>
    assert.match(await doctor(ann), /member bob runs, but its certificate.*\n.*ca recover/),
  )
  await ann.ok('ca', 'revoke', 'cem')
  await done(ann, [bob], 'ca recover')
  await renewed(survivors, 'europe-1')
  await until(async () => assert.doesNotMatch(await doctor(ann), /member bob/))
  assert.match((await ann.run('ca', 'recover', '--end')).stderr, /cem did not confirm/)
})

step('dia replaces cem, and all get certificates of another issuer', async () => {
  await refused(
    ann,
    'ca revoke europe-1',
    /leaves no issuer.*ca reshare.*cem.*Nothing was revoked/s,
  )
  await done(ann, [bob, dia], 'ca reshare --members bob,dia')
  assert.match(await ann.ok('ca', 'revoke', 'europe-1'), /europe-2 signs from now on/)
  await done(ann, [bob, dia], 'ca recover')
  await renewed(survivors, 'europe-2')
})

step('the lost share signs nothing with a current one, but with an old one', async () => {
  for (const member of [ann, bob, dia])
    assert.equal(await admissions(agents, keyFrom(lost, await rootShare(member))), 0)
  assert.equal(await admissions(agents, keyFrom(lost, backedUp)), 10)
})

step('after a new root, old shares sign nothing, even for an agent that was off', async () => {
  await agents[0]?.kill()
  await refused(ann, 'ca revoke root-1', /add --yes/)
  await ann.ok('ca', 'revoke', 'root-1', '--yes')
  await ann.ok('backup', join(root, 'backup'), '--ca', '.myelin-ca')
  await renewed(agents.slice(1), 'europe-3')
  await agents[0]?.up()
  await renewed(survivors, 'europe-3')
  assert.equal(await admissions(agents, keyFrom(lost, backedUp)), 0)
})

step('bob takes over from a lost founder, with a backup that lacks the certificates', async () => {
  await ann.lose()
  const left = [bob, dia, ...agents]
  for (const machine of left) await machine.kill()
  for (const machine of left) machine.environment = daysAgo(-2)
  for (const member of [bob, dia]) await member.up()
  await bob.ok('restore', join(root, 'backup'))
  await bob.ok('restore', '--done', '--home', '.myelin-ca')
  await done(bob, [dia], 'ca reshare --members dia')
  await done(bob, [dia], 'ca recover')
  await bob.start(...serve.split(' ')).line(/enrolment, renewal/)
  for (const agent of agents) await agent.up()
  await renewed(left, 'europe-3', Date.now() + 2 * 86_400_000)
})

function step(title: string, work: () => Promise<void>): void {
  test(title, { skip: skipWithoutTool('faketime') }, async () => {
    assert.ok(!hasFailed, 'an earlier step has failed')
    hasFailed = true
    await work()
    hasFailed = false
  })
}

function daysAgo(days: number): Record<string, string> {
  const library = execFileSync('faketime', ['-m', '-f', '+0', 'printenv', 'LD_PRELOAD'])
  return {
    LD_PRELOAD: String(library).trim(),
    FAKETIME: `${days < 0 ? '+' : ''}${-days}d`,
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    FAKETIME_DISABLE_SHM: '1',
    NO_FAKE_STAT: '1',
  }
}

function addressOf({ listen, id }: Machine): string {
  return `${listen[0]}/p2p/${id}`
}

function certificateOf({ home }: Machine) {
  const chain = decodePemChain(
    JSON.parse(readFileSync(join(home, 'certificate.json'), 'utf8')).chain,
  )
  const own = decodeCertificate((chain.ok && chain.value[0]) || assert.fail())
  return own.ok ? own.value : assert.fail()
}

async function renewed(machines: readonly Machine[], issuer: string, atMs = Date.now()) {
  const isBehind = (machine: Machine) => {
    const { notAfterMs, encoded } = certificateOf(machine)
    return notAfterMs < atMs || !Buffer.from(encoded).includes(`/${issuer}.crl`)
  }
  await eventually(() => !machines.some(isBehind), { withinMs: 200_000, everyMs: 500 }).catch(
    () => {
      const logs = machines
        .filter(isBehind)
        .map(({ name, log }) => `${name}: ${log.findLast((line) => line.includes('"ends"'))}`)
      assert.fail(logs.join('\n'))
    },
  )
}

/** How many of the agents admit a stranger whose certificate this key has signed as the root. */
async function admissions(agents: readonly Machine[], key: SigningKey): Promise<number> {
  await using stranger = await createAgent({ name: 'stranger' })
  const certificate = await makeCertificate(
    {
      profile: 'agent',
      subject: { commonName: 'stranger' },
      publicKey: encodeSpki('ed25519', publicKeyOf(stranger.id)),
      altNames: certificateOf(agents[0] as Machine).subjectAltNames ?? [],
      capabilities: 0,
      serialNumber: entryFor('forged').serialNumber,
      notBeforeMs: Date.now() - 300_000,
      notAfterMs: Date.now() + 3_600_000,
    },
    { subject: encodeName({ commonName: 'Myelin Root' }), key },
  )
  stranger.security.certificates.show({ chain: encodePem('CERTIFICATE', certificate) })
  let count = 0
  for (const agent of agents) {
    await stranger.trust.add({
      agent: agent.id,
      roles: ['member'],
      source: 'manual',
      addedMs: Date.now(),
    })
    await stranger.connect(addressOf(agent)).then(
      () => {
        count += 1
      },
      (error) => assert.equal(error.code, 'SESSION_CERTIFICATE'),
    )
  }
  return count
}
