import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { test } from 'node:test'
import { sharedPath, skipWithout, verifies } from '@myelin/testkit'
import { collect, tally } from '../src/report.ts'
import { suites } from '../src/suites.ts'
import { publicSuffixesPath } from '../src/x509-limbo.ts'

async function run(name: string) {
  const suite = await suites.get(name)?.()
  const outcomes = await collect(suite?.run(sharedPath(`vectors/${name}`) ?? '') ?? [])
  assert.deepEqual((await tally(outcomes)).failures, [])
  const count = (wanted: string) => outcomes.filter(({ outcome }) => outcome === wanted).length
  return { passed: count('passed'), skipped: count('skipped') }
}

test('the 158 chains of x509-limbo get its verdict; one needs a list of public suffixes', {
  skip: skipWithout('vectors/x509-limbo'),
}, async () => {
  verifies('R176')
  const skipped = existsSync(publicSuffixesPath) ? 0 : 1
  assert.deepEqual(await run('x509-limbo'), { passed: 158 - skipped, skipped })
})

test('the 51 paths of NIST get its verdict, under every set of policies that one can ask for', {
  skip: skipWithout('vectors/x509-nist-pkits'),
}, async () => {
  assert.deepEqual(await run('x509-nist-pkits'), { passed: 51, skipped: 0 })
})

test('the 36 paths of the BSI get its verdict, whatever order their certificates come in', {
  skip: skipWithout('vectors/x509-bsi'),
}, async () => {
  assert.deepEqual(await run('x509-bsi'), { passed: 36, skipped: 0 })
})
