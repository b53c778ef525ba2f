// The tests of shared state in the package for Python.
// inputs: sdks/python/tests/test_state.py

import { test } from 'node:test'
import { modulesOf, runModule, skip } from './test-modules.ts'

for (const name of modulesOf('state'))
  test(`the Python tests in ${name} pass`, { tags: ['slow'], skip }, (t) => runModule(t, name))
