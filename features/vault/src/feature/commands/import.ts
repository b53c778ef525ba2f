// myelin vault import: stores what "vault export" has written. The whole input is checked first, and
// waits in a temporary file, so its size does not matter, and a pipe works like a file.

import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addAbortSignal } from 'node:stream'
import { describeError, mib } from '@myelin/base'
import { agentOptions, CliError, defineCommand, printable } from '@myelin/command'
import { importedChangesMax } from '../limits.ts'
import type { ControlImportedChange, VaultMethods } from '../protocol.ts'
import { changesOfLine } from './entry-line.ts'
import { textLines } from './text-lines.ts'

/** One call to the agent ends when its keys and values have so many characters. */
const stepLength = mib

export const vaultImport = defineCommand({
  name: 'vault import',
  summary: 'Store the entries that "myelin vault export" has printed.',
  details: [
    'They replace entries with the same keys, and all others stay. If a line is wrong, nothing is changed. If the import is interrupted, run it again.',
  ],
  options: { ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    file: {
      describes: 'Lines of JSON, or "-" (the default) for the standard input.',
      optional: true,
    },
  },
  examples: ['myelin vault import project entries.jsonl'],
  run: async ({ operands: { vault, file = '-' }, options, host, output, signal }) => {
    await using spool = await openSpool()
    const name = file === '-' ? 'the standard input' : file
    const input = addAbortSignal(signal, file === '-' ? process.stdin : createReadStream(file))
    // An export of the same home may hold the vault until it has written everything.
    const entries = await spoolSteps(textLines(input), spool, name)
    await using control = await host.openAgent<VaultMethods>(options)
    await control.call('vault-import', { vault, changes: [] }, signal)
    for await (const step of stepsIn(spool)) {
      const changes = step.map(({ key }) => ({ kind: 'delete', key, value: '' }) as const)
      await control.call('vault-import', { vault, changes, isTrial: true }, signal)
    }
    try {
      for await (const changes of stepsIn(spool))
        await control.call('vault-import', { vault, changes }, signal)
    } catch (error) {
      output.note('some entries may be stored already; run the import again to complete it')
      throw error
    }
    output.result({ vault, entries }, () => [
      `imported ${entries} ${entries === 1 ? 'entry' : 'entries'} into ${printable(vault)}`,
    ])
    return 0
  },
})

/** The file has no name, so no values stay behind if the command is killed. */
async function openSpool(): Promise<FileHandle> {
  const path = join(tmpdir(), `myelin-import-${randomUUID()}`)
  const spool = await open(path, 'wx+', 0o600)
  await unlink(path)
  return spool
}

/** Writes the changes of one call in each line. Resolves with the number of entries. */
async function spoolSteps(
  lines: AsyncIterable<string>,
  spool: FileHandle,
  name: string,
): Promise<number> {
  let [entries, length] = [0, 0]
  let step: ControlImportedChange[] = []
  const endStep = async () => {
    await spool.writeFile(`${JSON.stringify(step)}\n`)
    ;[step, length] = [[], 0]
  }
  for await (const changes of entriesIn(lines, name)) {
    entries += 1
    for (const change of changes) {
      step.push(change)
      length += change.key.length + change.value.length
      if (step.length === importedChangesMax || length >= stepLength) await endStep()
    }
  }
  await endStep()
  return entries
}

async function* entriesIn(
  lines: AsyncIterable<string>,
  name: string,
): AsyncGenerator<readonly ControlImportedChange[]> {
  let number = 1
  try {
    for await (const line of lines) {
      // Files that were joined can have a byte order mark in any line.
      const text = line.trim()
      if (text !== '') yield changesOfLine(text)
      number += 1
    }
  } catch (cause) {
    const { code, syscall } = cause as NodeJS.ErrnoException
    if (code === 'ABORT_ERR') throw cause
    const problem =
      syscall !== undefined
        ? `cannot read ${name} (${code}); check its name`
        : code === 'ERR_ENCODING_INVALID_ENCODED_DATA'
          ? `${name} is not text in UTF-8`
          : `line ${number} of ${name} is no entry: ${describeError(cause)}`
    throw new CliError('CLI_INPUT', `${problem}; nothing was imported`)
  }
}

async function* stepsIn(spool: FileHandle): AsyncGenerator<readonly ControlImportedChange[]> {
  for await (const line of textLines(chunksOf(spool))) if (line !== '') yield JSON.parse(line)
}

async function* chunksOf(file: FileHandle): AsyncGenerator<Uint8Array> {
  for (let position = 0; ; ) {
    const { buffer, bytesRead } = await file.read({ buffer: new Uint8Array(mib), position })
    if (bytesRead === 0) return
    position += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}
