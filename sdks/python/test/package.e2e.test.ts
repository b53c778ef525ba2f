// The tests of the package for Python, except those of jobs and of learning. The examples of its README run with all other samples.
// inputs: sdks/python/tests/test*.py

import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { modulesOf, runModule, skip } from './test-modules.ts'

for (const name of modulesOf('others'))
  test(`the Python tests in ${name} pass`, { tags: ['slow'], skip }, (t) => {
    verifies('R052', 'R053')
    return runModule(t, name)
  })
