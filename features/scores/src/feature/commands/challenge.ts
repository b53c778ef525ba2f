// myelin model challenge: has a peer prove the score of its committed model on rows of a table.

import { base64urlDecode, base64urlEncode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { agentOptions, defineCommand, numberOption, printable, usageError } from '@myelin/command'
import { readTableOptions, tableOptions } from '@myelin/learning/scoring'
import type { ProvedScore } from '../../challenge.ts'
import { samplesMax, samplesPerProof } from '../../limits.ts'
import type { ScoreMethods } from '../control.ts'

export const modelChallenge = defineCommand({
  name: 'model challenge',
  summary: 'Have a peer prove the score of its hidden model on your table.',
  details: [
    'The peer sees the drawn rows with their classes, in the columns that its model names. Give it rows that it has never seen, and no column that it must not see.',
    'The exit code is 0 if the lower end of the 95 % confidence interval reaches --at-least, and 1 otherwise.',
  ],
  options: {
    data: {
      kind: 'text',
      value: 'FILE',
      describes: 'A CSV, TSV or Parquet file with the right classes.',
    },
    'at-least': { kind: 'text', value: 'SHARE', describes: 'The accuracy to show, such as 0.9.' },
    samples: {
      kind: 'text',
      value: 'N',
      describes: `Rows to draw (default ${samplesPerProof}, which one proof holds).`,
    },
    commitment: { kind: 'text', value: 'HEX', describes: 'Refuse any other model.' },
    target: {
      kind: 'text',
      value: 'COLUMN',
      describes: 'The column that the model has to predict.',
    },
    ...tableOptions,
    ...agentOptions,
  },
  operands: { peer: { describes: 'Name or id of the owner.' } },
  examples: ['myelin model challenge ann --data test.csv --target diagnosis --at-least 0.9'],
  run: async ({ operands: { peer }, options, host, output, signal }) => {
    const { data, commitment, target, 'at-least': share = '' } = options
    if (data === undefined) throw usageError('name your table with --data FILE')
    if (target === undefined)
      throw usageError('name the column that the model has to predict with --target COLUMN')
    if (!/^0(?:\.\d+)?$/.test(share))
      throw usageError('--at-least needs a share below 1, such as 0.9')
    const samples = numberOption('samples', options.samples, { min: 1, max: samplesMax })
    const [{ openTable }, { challenge }, { scoreWorker }] = await Promise.all([
      import('@myelin/learning/tables'),
      import('../../challenge.ts'),
      import('../../proving/worker.ts'),
    ])
    const table = await openTable(data, readTableOptions(options))
    await using control = await host.openAgent<ScoreMethods>(options)
    await using worker = scoreWorker()
    const ask = async (call: Uint8Array, isProof: boolean) => {
      const params = { peer, call: base64urlEncode(call), isProof }
      return base64urlDecode((await control.call('score-ask', params, signal)).answer)
    }
    const score = await challenge({ ask, worker, random: systemRandom }, table, {
      atLeast: Number(share),
      samples,
      commitment,
      target,
      signal,
      onProgress: ({ stage, proof, proofs }) => {
        const what = stage === 'proving' ? `${printable(peer)} computes` : 'verifying'
        if (!output.isJson) output.note(`${what} proof ${proof} of ${proofs}`)
      },
    })
    output.result(score, () => linesOf(score, share))
    return score.isReached ? 0 : 1
  },
})

function linesOf(
  { commitment, target, columns, right, samples, low, high, isReached }: ProvedScore,
  share: string,
): string[] {
  // Rounded outwards, so that the figures never claim more than the verdict.
  const [from, to] = [Math.floor(low * 1000), Math.ceil(high * 1000)].map((end) =>
    (end / 1000).toFixed(3),
  )
  return [
    `commitment ${commitment}`,
    `predicts ${printable(target)} from ${printable(columns.join(', '), 2000)}`,
    `proved: right on ${right} of ${samples} samples`,
    `accuracy ${from} to ${to} with 95 % confidence: at least ${share} is ${isReached ? 'shown' : 'not shown'}`,
  ]
}
