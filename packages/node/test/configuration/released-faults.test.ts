// How the releases word the faults of a policy, of a setting and of an option. A line of the file must never change.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { is, optionCheck } from '@myelin/base/options'
import { choice, flag, integer, selection, text, texts } from '@myelin/feature'
import { defaultRules, readPolicyDocument } from '@myelin/guard'
import { checkValue } from '../../src/configuration/config-values.ts'

const many = Object.fromEntries(Array.from({ length: 5000 }, (_, at) => [`n${at}`, {}]))
const lists = [[], ['a'], ['a', 'a'], ['A!'], [1], ['10.0.0.1/8'], Array(70_000).fill('a')]
const probes = [null, true, 'a', 'A!', '5', 0, 5, 0.5, 1e13, ...lists, {}, { 'A!': 1 }, many]
const shown = (value: unknown) =>
  inspect(value, { maxArrayLength: 2, breakLength: Infinity }).slice(0, 24)

const policyPaths =
  `roles roles.r roles.r.sends roles.r.capabilities roles.r.resources roles.r.lends
  roles.r.rates.bytesBurst requires requires.t rates.types networks.deny response.onAlarm.critical
  response.onEvidence response.durationsMs.block response.blockedPercentMax`.split(/\s+/)
const form = { pattern: /^[a-z]+$/, says: 'a word' }
const settings = {
  text: text('', { default: 'a', form }),
  integer: integer('', { default: 1, min: 1, max: 9, unit: 'ms' }),
  flag: flag('', { default: false }),
  choice: choice('', { choices: ['a', 'b'], default: 'a' }),
  texts: texts('', { default: [], form }),
  selection: selection('', { choices: ['a', 'b'], default: ['a'] }),
}
const rules = { ...is, oneOf: is.oneOf('a', 5), either: is.either(is.text, is.flag, is.list) }
const check = optionCheck((message) => new Error(message), true)

function* presentLines() {
  for (const probe of probes) {
    for (const path of policyPaths) {
      const document = path
        .split('.')
        .reduceRight<unknown>((inner, name) => ({ [name]: inner }), probe)
      const read = readPolicyDocument(document, defaultRules)
      const faults = read.ok
        ? []
        : read.faults.slice(0, 2).map((one) => Object.values(one).join(' | '))
      yield `${path} = ${shown(probe)}: ${faults.join(' || ')}`
    }
    for (const [kind, setting] of Object.entries(settings))
      yield `${kind} = ${shown(probe)}: ${Object.values(checkValue(setting, probe)).join(' | ')}`
    for (const name of Object.keys(rules))
      try {
        check<object>('call', { [name]: probe }, rules)
      } catch (error) {
        yield `${shown(probe)}: ${(error as Error).message}`
      }
  }
}

test('faults of policies, settings and options keep their released texts', () => {
  const released = readFileSync(new URL('released-faults.txt', import.meta.url), 'utf8')
  assert.deepEqual(
    [...presentLines()].map((line) => line.trimEnd()),
    released.trimEnd().split('\n'),
  )
})
