// The tests of learning in the package for Python.
// inputs: sdks/python/tests/test_{flower,learn,simulation,split,stages,steering,swarm,train}*.py

import { test } from 'node:test'
import { modulesOf, runModule, skip } from './test-modules.ts'

for (const name of modulesOf('models'))
  test(`the Python tests in ${name} pass`, { tags: ['slow'], skip }, (t) => runModule(t, name))
