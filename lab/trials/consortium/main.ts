// Follows docs/guides/consortium.md line by line, with each machine in a network namespace. Fails unless OpenAI's
// client gets the answer that the sites have taught, and an answer survives the revocation of one of its
// stages. Needs root.
//
//   npm run lab -- consortium
// inputs: docs/guides/consortium.md examples/consortium sdks/python/src

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { shellWord } from '@myelin/base'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { pythonPackage } from '@myelin/fixtures/stages/stand-in'
import { pythonWithTransformers } from '../science-python.ts'
import { createAuthority, enrolAll, refuseStranger } from './authority.ts'
import { unusedLines } from './guide.ts'
import { authorityAddress, type Consortium, Member } from './member.ts'
import { model, revokeInMidAnswer, serveAdapter } from './serving.ts'
import { trainAdapter } from './training.ts'

assert.equal(skipWithoutNamespaces, false)
const python = pythonWithTransformers()
const download = `import sys, huggingface_hub as hub
hub.snapshot_download(sys.argv[1], allow_patterns=["*.json", "*.txt", "*.safetensors"], ignore_patterns="*/*")`
// The namespaces reach nothing but each other.
execFileSync(python, ['-c', download, model], { stdio: 'pipe' })

using root = mkdtempDisposableSync(join(tmpdir(), 'myelin-consortium-'))
await using networks = new Networks('wan')
const programs = join(root.path, 'bin')
mkdirSync(programs)
const command = [commandProgram, ...commandWords].map((word) => shellWord(word)).join(' ')
writeFileSync(join(programs, 'myelin'), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 })
const variables = {
  PATH: [programs, dirname(python), process.env.PATH].join(delimiter),
  NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? join(root.path, 'compiled'),
  HF_HOME: process.env.HF_HOME ?? join(homedir(), '.cache/huggingface'),
  HF_HUB_OFFLINE: '1',
  PYTHONPATH: pythonPackage,
  PYTHONDONTWRITEBYTECODE: '1',
  OMP_NUM_THREADS: '1',
}
const member = (name: string, address: string) =>
  new Member(name, networks.machine(name, { wan: address }), root.path, variables)
const consortium: Consortium = {
  sites: [
    member('north', authorityAddress),
    member('south', '10.78.0.2'),
    member('island', '10.78.0.3'),
  ],
  lab: member('lab', '10.78.0.4'),
}

await createAuthority(consortium)
await enrolAll(consortium)
await refuseStranger(consortium, member('stranger', '10.78.0.5'))
await trainAdapter(consortium)
await serveAdapter(consortium)
await revokeInMidAnswer(consortium)
assert.deepEqual(unusedLines(), [])
