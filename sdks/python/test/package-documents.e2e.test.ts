// The tests of documents in the package for Python.
// inputs: sdks/python/tests/test_documents.py

import { test } from 'node:test'
import { modulesOf, runModule, skip } from './test-modules.ts'

for (const name of modulesOf('documents'))
  test(`the Python tests in ${name} pass`, { tags: ['slow'], skip }, (t) => runModule(t, name))
