// Three daemons on loopback share an authority. OpenSSL judges what they sign.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { enrol, renewEnrolled } from '@myelin/authority'
import { systemClock as clock } from '@myelin/base/system'
import { type Machine, until } from '@myelin/fixtures/duties'
import { openScene } from '@myelin/fixtures/duties/stage'
import { MemoryKey } from '@myelin/identity'
import { encodePem } from '@myelin/identity/x509'
import { freePort, skipWithoutTool, verifies } from '@myelin/testkit'
import { approved, done, refused } from './operators.ts'

verifies('R204')

test('three agents run an authority of which none has the keys', {
  tags: ['slow'],
  skip: skipWithoutTool('openssl'),
}, async (t) => {
  await using opened = new AsyncDisposableStack()
  const { ann, bob, all } = await openScene('four', [], opened)
  const [, , cem, dia] = all as [Machine, Machine, Machine, Machine]
  const [http, https] = [await freePort(), await freePort()]
  const file = (name: string) => join(ann.folder, name)
  const openssl = (words: string) => {
    const { stdout, stderr } = spawnSync('openssl', words.split(' '), { cwd: ann.folder })
    return `${stdout}${stderr}`
  }
  const verify = async (name: string) => {
    const lists = await Promise.all(['root-1', 'europe-1'].map((one) => ann.ok('ca', 'crl', one)))
    writeFileSync(file('lists.pem'), lists.join(''))
    const trust = '-CAfile .myelin-ca/root.pem -crl_check_all -CRLfile lists.pem'
    return openssl(`verify -x509_strict ${trust} -untrusted ${name} ${name}`)
  }
  const token = (name: string, other: Machine, agent = '') =>
    done(ann, [other], `ca token ${name} --at https://127.0.0.1:${https}`, agent)

  await t.test('what members cannot do is refused by name, and creates nothing', async () => {
    const init = 'ca init --members bob,cem --threshold'
    await refused(ann, `${init} 1`, /threshold_of_one/)
    await refused(ann, `${init} 4`, /--threshold/)
    await refused(ann, 'ca init --members bob,bob --threshold 3', /names "bob" twice/)
    await refused(ann, `${init} 2 --algorithm ml-dsa-65-ed25519`, /members_unsupported/)
    assert.ok(!existsSync(file('.myelin-ca')))
  })

  await done(
    ann,
    [bob, cem],
    `ca init --members bob,cem --threshold 2 --url http://127.0.0.1:${http}`,
  )
  await done(ann, [bob, cem], 'ca intermediate europe')
  const serve = `ca serve --http 127.0.0.1:${http} --https 127.0.0.1:${https}`
  const grants = `--grants evm:http://127.0.0.1:${http}/0x${'0'.repeat(40)} --chain-id 1`
  await refused(ann, `${serve} ${grants}`, /members_unsupported: --grants/)
  const server = await approved(ann, [bob, cem], serve)
  await server.line(/enrolment, renewal/)

  await t.test(
    'each home has a share of its own, and the folder of the authority no key',
    async () => {
      const keys = readdirSync(file('.myelin-ca/keys'))
      assert.deepEqual(
        keys.filter((name) => !name.startsWith('audit-log')),
        [],
      )
      const ledgers = [ann, bob, cem].map(({ home }) =>
        readFileSync(join(home, 'threshold.json'), 'utf8'),
      )
      const shares = ledgers.flatMap((text) => text.match(/"sealedShare":"[^"]+"/g) ?? [])
      assert.equal(new Set(shares).size, 6)
      assert.ok(!existsSync(join(dia.home, 'threshold.json')))
      await refused(ann, 'ca intermediate asia --request', /members_unsupported/)
      await refused(ann, 'ca intermediate asia --algorithm ecdsa-p256', /members_unsupported/)
    },
  )

  await bob.ok('backup', join(bob.folder, '..', 'bob-backup'))
  await bob.kill()

  await t.test('with one member stopped, an agent enrols, and OpenSSL accepts it', async () => {
    await refused(dia, `enrol ${await token('dia', cem, bob.id)}`, /agent_not_approved/)
    await dia.ok('enrol', await token('dia', cem, dia.id))
    await done(ann, [cem], `ca issue lab-7 --post-quantum-key ${'ab'.repeat(32)}`)
    assert.match(openssl('x509 -noout -text -in lab-7.pem'), /othername: ?1.3.6.1.4.1.99999.5/)
    assert.match(await verify('lab-7.pem'), /^lab-7.pem: OK/)
    assert.match((await ann.run('doctor')).stdout, /the member bob did not answer/)
  })

  await t.test('a renewal needs no approval, also after a restart of the members', async () => {
    using currentKey = MemoryKey.generate('ecdsa-p256')
    using key = MemoryKey.generate('ecdsa-p256')
    const text = await token('lab-8', cem)
    await ann.kill()
    const early = ann.start(...serve.split(' '))
    await early.line(/the server waits/)
    await Promise.all([ann.up(), cem.restart()])
    await early.line(/enrolment, renewal/)
    const current = await enrol({ token: text, key: currentKey, clock })
    const { chain } = await renewEnrolled({ current, currentKey, key, clock })
    writeFileSync(file('lab-8.pem'), chain.map((one) => encodePem('CERTIFICATE', one)).join(''))
    writeFileSync(file('europe.pem'), encodePem('CERTIFICATE', chain[1] as Uint8Array))
    assert.match(await verify('lab-8.pem'), /^lab-8.pem: OK/)
  })

  await t.test('OpenSSL sees a revocation in the list and by OCSP', async () => {
    await ann.ok('ca', 'revoke', 'lab-7')
    assert.match(await verify('lab-7.pem'), /certificate revoked/)
    const ask = `ocsp -CAfile .myelin-ca/root.pem -issuer europe.pem -url http://127.0.0.1:${http}/ocsp`
    const answer = openssl(`${ask} -cert lab-7.pem -cert lab-8.pem`)
    for (const line of [/Response verify OK/, /lab-7.pem: revoked/, /lab-8.pem: good/])
      assert.match(answer, line)
  })

  await t.test('the founder alone signs nothing', async () => {
    await cem.kill()
    await until(async () =>
      assert.match((await ann.run('doctor')).stdout, /fault +threshold +nothing can be signed/),
    )
    const shown = await ann.run('ca', 'show')
    assert.match(shown.stdout, /europe-1.*cannot sign/)
    assert.match(shown.stderr, /nothing can be signed.*start 1 of bob, cem/)
    assert.doesNotMatch(shown.stderr + (await ann.ok('ca', 'members')), /reshare/)
    await using waiting = ann.start('ca', 'issue', 'lab-10')
    await waiting.line(/no answer from bob, cem; nothing can be signed/)
    await refused(ann, 'ca crl europe-1 --new', /bob: member_absent, cem: member_absent/)
    await refused(ann, 'ca revoke lab-8', /recorded, but peers do not know.*member_absent/s)
    await refused(ann, 'ca revoke lab-8', /recorded, but peers do not know/)
    const { certificates, warnings } = JSON.parse(await ann.ok('ca', 'show', '--json'))
    const ofIt = certificates.filter(({ subject }: { subject: string }) =>
      subject.includes('lab-8'),
    )
    assert.deepEqual(
      ofIt.map(({ revoked }: { revoked: unknown }) => revoked !== null),
      [true, true],
    )
    assert.match(JSON.stringify(warnings), /list-behind/)
    assert.doesNotMatch(waiting.lines.join(), /approve|reshare/)
  })

  await t.test('a restored member catches up, and signs again', async () => {
    await bob.lose()
    await bob.ok('restore', join(bob.folder, '..', 'bob-backup'))
    await bob.ok('restore', '--done')
    await bob.up()
    await until(() => refused(ann, 'ca crl europe-1 --new', /bob: member_restored/))
    await cem.up()
    await until(async () => assert.match(await bob.ok('ca', 'members'), /revocations +[13]\n$/))
    await cem.kill()
    await done(ann, [bob], 'ca issue lab-9')
    assert.match(await verify('lab-9.pem'), /^lab-9.pem: OK/)
    assert.match(await verify('lab-8.pem'), /certificate revoked/)
  })
})
