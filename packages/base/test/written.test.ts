import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { decodeTextFile, readDuration, readSize, shellWord } from '@myelin/base'

test('times are read as people write them', () => {
  const times = {
    '30m': 1_800_000,
    '5 min': 300_000,
    '1h30m': 5_400_000,
    '1h 30min': 5_400_000,
    '1.5h': 5_400_000,
    '1.1 hours': 3_960_000,
    '1w': 604_800_000,
    '250ms': 250,
    ' 12H ': 43_200_000,
    '0s': 0,
  }
  for (const [text, ms] of Object.entries(times)) assert.equal(readDuration(text), ms, text)
})

test('sizes are read by the standard of their units', () => {
  const sizes = { '10MB': 10_000_000, '10 MiB': 10_485_760, '64KiB': 65_536, '4kB': 4000, '7 B': 7 }
  for (const [text, bytes] of Object.entries(sizes)) assert.equal(readSize(text), bytes, text)
})

test('a time or size with two meanings, or none, is not read', () => {
  for (const text of ['5M', '5', '', 'm', '-5m', '1m1h', '1h1h', '1,5h', '0.5ms', '1e3s', '5 y'])
    assert.equal(readDuration(text), undefined, text)
  for (const text of ['10M', '10K', '10', '1.5B', '-1MB', '9999999TB', '1 MB of it'])
    assert.equal(readSize(text), undefined, text)
})

test('a text file is read in each form in which editors save it', () => {
  const text = 'name = "Zoë"\n'
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le')
  for (const bytes of [text, `\ufeff${text}`].map((one) => Buffer.from(one)))
    assert.equal(decodeTextFile(bytes), text)
  assert.equal(decodeTextFile(utf16), text)
  assert.equal(decodeTextFile(Buffer.from(utf16).swap16()), text)
  assert.equal(decodeTextFile(Uint8Array.of(0xff, 0xfe, 0x61)), undefined)
  assert.equal(decodeTextFile(Buffer.from('Zoë', 'latin1')), undefined)
})

test('a shell reads a quoted word back as it was', { skip: process.platform === 'win32' }, () => {
  const words = [
    'plain/a-b.toml',
    'My Agents (home)',
    "it's",
    '$HOME `id`',
    'a\\b',
    'a\nb;c',
    '小红',
    'a\u202eb',
    "/home/o'brien/it's",
    "-n \u001b[2J'\\c%s\t7",
    'ends\n\n',
    'a\tb\n',
    '',
  ]
  const command = `printf '%s\\0' ${words.map(shellWord).join(' ')}`
  for (const shell of ['sh', 'bash']) {
    const read = execFileSync(shell, ['-c', command], { encoding: 'utf8' })
    assert.deepEqual(read.split('\0').slice(0, -1), words, shell)
  }
  assert.doesNotMatch(command, /\$'|(?!\n)[\p{Cc}\p{Cf}]/u)
})
