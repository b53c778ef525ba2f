// The tests of jobs in the package for Python.
// inputs: sdks/python/tests/test_job*.py

import { test } from 'node:test'
import { modulesOf, runModule, skip } from './test-modules.ts'

for (const name of modulesOf('queues'))
  test(`the Python tests in ${name} pass`, { tags: ['slow'], skip }, (t) => runModule(t, name))
