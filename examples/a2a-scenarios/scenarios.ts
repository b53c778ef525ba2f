// What the agent does for each beginning of a message id. The scenarios are those of the official
// compatibility kit of A2A 1.0, which recognises the agent's behaviour by them.

import { TaskState } from '@a2a-js/sdk'
import { sleep } from 'myelin/base'
import { systemClock } from 'myelin/base/system'
import { type A2aWorker, type NewArtifact, type Turn, textPart } from 'myelin/gateway/a2a'

/** Longer than twice the time for which the kit listens to a stream. */
const longWorkMs = 5000
const shortWorkMs = 1000

const plain = { metadata: undefined, filename: '', mediaType: '' }
const file = { ...plain, filename: 'output.txt', mediaType: 'text/plain' }
const text = (value: string): NewArtifact => ({ parts: [textPart(value)] })
const outputFile: NewArtifact = {
  parts: [{ ...file, content: { $case: 'raw', value: Buffer.from('Generated file content\n') } }],
}
const outputUrl: NewArtifact = {
  parts: [{ ...file, content: { $case: 'url', value: 'https://example.com/output.txt' } }],
}
const outputData: NewArtifact = {
  parts: [{ ...plain, content: { $case: 'data', value: { key: 'value', count: 42 } } }],
}

/** The longest beginning that fits a message id decides. */
const scenarios: Readonly<Record<string, (turn: Turn) => void | Promise<void>>> = {
  'tck-complete-task': (turn) => turn.complete([textPart('Hello from TCK')]),
  'tck-artifact-text': (turn) => make(turn, text('Generated text content')),
  'tck-artifact-file': (turn) => make(turn, outputFile),
  'tck-artifact-file-url': (turn) => make(turn, outputUrl),
  'tck-artifact-data': (turn) => make(turn, outputData),
  'tck-message-response': (turn) => turn.reply([textPart('Direct message response')]),
  'tck-input-required': (turn) => turn.state(TaskState.TASK_STATE_INPUT_REQUIRED),
  'tck-reject-task': (turn) => turn.state(TaskState.TASK_STATE_REJECTED, [textPart('rejected')]),
  'tck-stream-001': (turn) => work(turn, text('Stream hello from TCK')),
  'tck-stream-002': (turn) => turn.complete(),
  'tck-stream-003': (turn) => work(turn, text('Stream task lifecycle')),
  'tck-stream-ordering-001': (turn) => work(turn, text('Ordered output')),
  'tck-stream-artifact-text': (turn) => work(turn, text('Streamed text content')),
  'tck-stream-artifact-file': (turn) => work(turn, outputFile),
  'tck-stream-artifact-chunked': (turn) =>
    work(
      turn,
      { ...text('chunk-1 '), artifactId: 'chunks', isLast: false },
      { ...text('chunk-2'), artifactId: 'chunks', isMore: true, isLast: true },
    ),
  'test-resubscribe-message-id': (turn) => workFor(turn, longWorkMs),
  // Later versions of the kit use these two.
  'tck-delayed-complete': (turn) => workFor(turn, shortWorkMs),
  'tck-auth-required': (turn) =>
    turn.state(TaskState.TASK_STATE_AUTH_REQUIRED, [textPart('The owner has to allow this.')]),
}

export const scenarioWorker: A2aWorker = {
  receive: async (turn) => {
    const fitting = Object.keys(scenarios).filter((name) => turn.message.messageId.startsWith(name))
    const name = fitting.toSorted((one, other) => other.length - one.length)[0]
    await scenarios[name ?? 'tck-complete-task']?.(turn)
  },
}

function make(turn: Turn, artifact: NewArtifact): void {
  turn.artifact(artifact)
  turn.complete()
}

function work(turn: Turn, ...artifacts: readonly NewArtifact[]): void {
  turn.state(TaskState.TASK_STATE_WORKING)
  for (const artifact of artifacts) turn.artifact(artifact)
  turn.complete()
}

async function workFor(turn: Turn, ms: number): Promise<void> {
  turn.state(TaskState.TASK_STATE_WORKING)
  await sleep(systemClock, ms)
  turn.complete()
}
