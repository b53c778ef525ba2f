// The adapters of the package for Python, with the real agent frameworks and scripted models.
// inputs: sdks/python/tests/frameworks/*.py

import { test } from 'node:test'
import { mcpPrograms, skipWithoutMcpPrograms } from '@myelin/fixtures/shares/mcp-programs'
import { runModule, skip } from './test-modules.ts'

for (const framework of ['pydantic_ai', 'langgraph', 'openai_agents'])
  test(
    `the Python tests of myelin.${framework} pass`,
    { tags: ['slow'], skip: skip || skipWithoutMcpPrograms },
    (t) => runModule(t, `frameworks/test_${framework}.py`, [mcpPrograms.python]),
  )
