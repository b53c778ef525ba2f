// The fixtures of the conformance suite as a program: over its standard input and output, or with a port over HTTP.

import { serveStdio } from '@modelcontextprotocol/server/stdio'
import { serveFixtures } from '../mcp/fixture-server.ts'
import { fixtureServer } from '../mcp/fixture-tools.ts'

const [, , port] = process.argv
if (port === undefined) serveStdio(() => fixtureServer())
else console.log(`listening at ${(await serveFixtures(Number(port))).url}`)
