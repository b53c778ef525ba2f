// Every line of the pages that calls `myelin` is one that the command accepts.

import { test } from 'node:test'
import { readPages } from '@myelin/fixtures/samples/all-pages'
import { callsOf, parseCall } from './samples/command-lines.ts'

for (const page of readPages())
  for (const call of callsOf(page))
    test(`the command accepts ${page.path}:${call.line}: myelin ${call.words.join(' ')}`, () =>
      parseCall(call))
