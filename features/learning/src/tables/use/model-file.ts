// A model for tables as a safetensors file. The tensors are those of tensors/network-file.ts, so PyTorch loads them.
// The metadata has the version of this format as `table_model`, and `schema` and `privacy` as JSON.

import { err, mib, ok, type Result } from '@myelin/base'
import { shown } from '@myelin/tables'
import { LearningError } from '../../errors.ts'
import { digitPixels } from '../../limits.ts'
import type { PrivacyBudget } from '../../privacy/ledger.ts'
import {
  type NetworkFileFault,
  networkFromFile,
  networkTensors,
} from '../../tensors/network-file.ts'
import {
  decodeSafetensors,
  encodeSafetensors,
  safetensorsMetadata,
} from '../../tensors/safetensors.ts'
import { modelBytesMax } from '../limits.ts'
import { hasRules, inputCount, outputCount } from '../schema.ts'
import { denseFormOf, type TableModel } from '../table-model.ts'
import { isBudget, parseJson, readSchema } from './stored-schema.ts'

/**
 * Format 2 adds `model` and `shape`, and format 3 the rules of a schema that `hasRules` looks for. A model has the lowest
 * format that it needs, so older versions read all that they predict correctly.
 */
const formatVersion = 3

const faultTexts: Readonly<Record<NetworkFileFault, string>> = {
  tensors_header_malformed: 'it is not a safetensors file',
  tensors_truncated: 'it is cut short, or not a safetensors file',
  tensors_type_unknown: 'it has tensors of an unknown type',
  tensors_place_wrong: 'it is damaged: its tensors overlap or leave gaps',
  network_layers_wrong: 'it is damaged: its tensors are not dense layers of 32-bit floats',
  network_not_finite: 'it has weights that are not finite',
}

/**
 * Returns the model with its preprocessing as a safetensors file. Throws `LEARNING_WEIGHTS_INVALID` for a model that
 * could not be read again, such as one with weights that are not finite.
 */
export function tableModelToFile({ schema, network, privacy }: TableModel): Uint8Array {
  const bytes = encodeSafetensors(networkTensors(network), {
    format: 'pt',
    table_model: hasRules(schema) ? '3' : network.model === undefined ? '1' : '2',
    ...(network.model !== undefined && { model: network.model, shape: network.shape.join('-') }),
    schema: JSON.stringify(schema),
    ...(privacy && { privacy: JSON.stringify({ epsilon: privacy.epsilon, delta: privacy.delta }) }),
  })
  const read = tableModelFromFile(bytes)
  if (read.ok) return bytes
  throw new LearningError('LEARNING_WEIGHTS_INVALID', `the model cannot be saved: ${read.fault}`)
}

/** Reads a file that `tableModelToFile` has written. The fault is a sentence that begins with "it". */
export function tableModelFromFile(bytes: Uint8Array): Result<TableModel, string> {
  if (bytes.length > modelBytesMax)
    return err(`it is too large: the limit is ${modelBytesMax / mib} MiB`)
  const tensors = decodeSafetensors(bytes)
  if (!tensors.ok) return err(faultTexts[tensors.fault])
  const metadata = safetensorsMetadata(bytes)
  const version = metadata.table_model
  if (version === undefined) return err(otherModel(bytes))
  if (!/^[1-9]\d{0,8}$/.test(version)) return err('it is damaged: its version is not a number')
  if (Number(version) > formatVersion)
    return err(
      `it has format ${version}, which is newer than this version of Myelin reads; update Myelin`,
    )
  const schema = readSchema(parseJson(metadata.schema))
  if (!schema.ok) return err(`it is damaged: ${schema.fault}`)
  const network = networkFromFile(bytes)
  if (!network.ok) return err(faultTexts[network.fault])
  const { shape, model } = network.value
  if (model !== undefined && version === '1') return err(faultTexts.network_layers_wrong)
  if (denseFormOf(network.value) === undefined)
    return err(
      `its layers ${shown(model ?? '')} are not dense ones with relu or square between them`,
    )
  const [inputs, outputs] = [inputCount(schema.value), outputCount(schema.value)]
  if (shape[0] !== inputs || shape.at(-1) !== outputs)
    return err(
      `it is damaged: its columns need ${inputs} inputs and ${outputs} outputs, but its layers are ${shape.join('-')}`,
    )
  const found = { schema: schema.value, network: network.value }
  if (metadata.privacy === undefined) return ok(found)
  const privacy = parseJson(metadata.privacy)
  if (!isBudget(privacy)) return err('it is damaged: its privacy guarantee cannot be read')
  const { epsilon, delta }: PrivacyBudget = privacy
  return ok({ ...found, privacy: { epsilon, delta } })
}

function otherModel(bytes: Uint8Array): string {
  const network = networkFromFile(bytes)
  const isDigits = network.ok && network.value.shape[0] === digitPixels
  const what = isDigits
    ? 'it is a model for pictures of digits, not for tables'
    : 'it has weights, but not the columns of a table'
  return `${what}; train a model on a table with --target`
}
