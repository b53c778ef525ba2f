import assert from 'node:assert/strict'
import { test } from 'node:test'
import { showValue } from '../../../packages/command/src/payload.ts'
import { Output } from '../../../packages/command/src/terminal/output.ts'
import { printHeard, printPublication } from '../src/messages/heard-message.ts'

const from = '12D3KooWGRUvTeTRWUsuzBYDuqzcPBBPzwR8e4vKqgGDv4Yyvazs'
const shown = showValue(new TextEncoder().encode('hello'))
const message = { from, name: 'bob', type: 'data', kind: 'message', timestampMs: 0, shown }

function written(isTTY: boolean, environment = {}): string[] {
  let text = ''
  const stdout = {
    isTTY,
    write: (part: string | Uint8Array) => {
      text += part
    },
  }
  const output = new Output({ stdout, stderr: stdout, isJson: false, environment })
  printHeard(output, message)
  printPublication(output, { ...message, topic: 'news' })
  return text.trimEnd().split('\n')
}

test('a person reads who says what, a program the time and the id too', () => {
  assert.deepEqual(written(true, { NO_COLOR: '1' }), ['bob data: hello', 'news bob: hello'])
  assert.equal(written(true)[0], '\u001b[1mbob data:\u001b[22m hello')
  assert.deepEqual(written(false), [
    `1970-01-01T00:00:00.000Z bob ${from} data: hello`,
    '1970-01-01T00:00:00.000Z news bob: hello',
  ])
})
