// inputs: sdks/python/tests/test*.py sdks/python/test/package*.ts

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { test } from 'node:test'
import { declaredInputs } from '../../../scripts/long/references.ts'
import { modulesOf } from './test-modules.ts'

test('each module of Python tests is named as an input of the file that runs it', () => {
  const cwd = resolve(import.meta.dirname, '../../..')
  for (const [topic, file] of [
    ['queues', 'package-jobs'],
    ['models', 'package-learning'],
    ['state', 'package-state'],
    ['documents', 'package-documents'],
    ['others', 'package'],
  ] as const) {
    const source = readFileSync(join(import.meta.dirname, `${file}.e2e.test.ts`), 'utf8')
    const named = globSync([...declaredInputs(source)], { cwd }).map((path) => basename(path))
    assert.deepEqual(named.sort(), modulesOf(topic), file)
  }
})
