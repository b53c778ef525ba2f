// The tests of the package for Python, except those of jobs, learning and shared state. The examples of its README run with all other samples.
// inputs: sdks/python/tests/test_{agent,contract_values,core,dropped_readers,frames,guard,life,pieces,private_loops,processes,readers,reconnect,requests,runtime,socket,streams,twins,values}.py

import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { modulesOf, runModule, skip } from './test-modules.ts'

for (const name of modulesOf('others'))
  test(`the Python tests in ${name} pass`, { tags: ['slow'], skip }, (t) => {
    verifies('R052', 'R053')
    return runModule(t, name)
  })
