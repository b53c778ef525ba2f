// The files that `myelin learn export` makes of a training on tables.

import { join } from 'node:path'
import { shellWord, utf8Encode } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import { CliError } from '@myelin/command'
import { tableModelFromFile } from '../../tables/use/model-file.ts'
import { tableModelToOnnx } from '../../tables/use/onnx.ts'
import { reportFromFile } from '../../tables/use/report-file.ts'
import { reportPage } from '../../tables/use/report-page.ts'
import { stateOf, type TrainingRecord } from './training-record.ts'

export type TableEnding = '.safetensors' | '.onnx' | '.html'

export async function exportTableTraining(
  ending: TableEnding,
  record: TrainingRecord,
  home: string,
): Promise<Uint8Array> {
  const state = stateOf(record)
  if (state !== 'ended') {
    const mend =
      state === 'stopped'
        ? `go on with: myelin learn start --home ${shellWord(home)}`
        : 'try again when "myelin learn status" shows that it has'
    const why = 'a training on tables has its model and report only at its end'
    throw new CliError('CLI_INPUT', `${why}, and this one has not ended; ${mend}`)
  }
  const name = ending === '.html' ? 'report.json' : 'model.safetensors'
  const refusal = (why: string) =>
    new CliError('CLI_HOME', `${join(home, name)} cannot be exported: ${why}`)
  const bytes = await fileStore(home).get(name)
  if (bytes === undefined) throw refusal('it is missing; restore it from a backup')
  if (ending === '.html') {
    const report = reportFromFile(bytes)
    if (report === undefined) throw refusal('it is damaged, or of a newer version of Myelin')
    return utf8Encode(reportPage(report))
  }
  const model = tableModelFromFile(bytes)
  if (!model.ok) throw refusal(model.fault)
  return ending === '.onnx' ? tableModelToOnnx(model.value) : bytes
}
