// Encrypted inference with its threads and checks, beside node-seal called directly for the same keys and products.

import assert from 'node:assert/strict'
import { modelOf } from '@myelin/fixtures/learning/inference-models'
import initialize, { type Ciphertext, type GaloisKeys, type RelinKeys } from 'node-seal/allows'
import { circuitOf } from '../../../features/inference/src/ckks/circuit.ts'
import {
  type Circuit,
  diagonalCount,
  diagonalSlots,
} from '../../../features/inference/src/ckks/dense-layer.ts'
import {
  keysOf,
  packRows,
  parameterSets,
  periodOf,
  queryScale,
  rowsOf,
} from '../../../features/inference/src/ckks/layout.ts'
import { uploadKeys } from '../../../features/inference/src/key-upload.ts'
import { type ClientRequest, encodeRequest } from '../../../features/inference/src/protocol.ts'
import { ModelServer } from '../../../features/inference/src/server.ts'
import { ckksThread } from '../../../features/inference/src/thread.ts'
import type { BenchOptions, Contender, Contest } from '../harness.ts'

const peer = 'node-seal'

/** The steps of one visit. */
interface Way {
  /** Makes and loads all keys, and tells `count` the bytes of each. */
  keys(count: (bytes: number) => void): unknown
  encrypt(inputs: Float32Array): Promise<Uint8Array> | Uint8Array
  evaluate(query: Uint8Array): Promise<Uint8Array> | Uint8Array
}

export async function ckksContests(
  { only = '' }: BenchOptions,
  open: AsyncDisposableStack,
): Promise<Contest[]> {
  const contests: Contest[] = []
  for (const shape of [
    [64, 10],
    [64, 16, 10],
  ]) {
    const model = modelOf(shape)
    const circuit = circuitOf(model)
    const title = `CKKS, layers ${shape.join('-')}, ${rowsOf(circuit.layout)} rows`
    if (!title.includes(only)) continue
    const server = open.use(await ModelServer.open(model))
    const client = open.use(ckksThread({ layout: circuit.layout }))
    const call = async (kind: ClientRequest['kind'], part: number, body: Uint8Array) => {
      const names = { model: server.description.model, client: '00'.repeat(16) }
      const answer = await server.answer('', encodeRequest({ kind, part, body, ...names }))
      assert.equal(answer[0], 0)
      return answer.subarray(1)
    }
    const ours: Way = {
      keys: (count) =>
        uploadKeys(client, circuit.layout, async (part, key) => {
          count(key.length)
          await call('key', part, key)
          return true
        }),
      encrypt: (inputs) => client.run('encrypt', inputs),
      evaluate: (query) => call('query', 0, query),
    }
    const goals = [{ peer, atMost: 1.2 }]
    contests.push({
      title,
      metrics: [
        ...['make and load keys', 'encrypt', 'evaluate'].map((step) => ({
          metric: `${title}: ${step}`,
          unit: 'ms',
          goals,
        })),
        ...['keys', 'query', 'answer'].map((what) => ({ metric: `${title}: ${what}`, unit: 'B' })),
      ],
      contenders: [
        contenderOf('myelin', circuit, ours),
        contenderOf(peer, circuit, await direct(circuit)),
      ],
    })
  }
  return contests
}

function contenderOf(name: string, { layout }: Circuit, way: Way): Contender {
  const inputs = Float32Array.from({ length: rowsOf(layout) * layout.inputs }, (_, at) =>
    Math.sin(at),
  )
  const sample = async () => {
    const times = [performance.now()]
    let keyBytes = 0
    await way.keys((bytes) => {
      keyBytes += bytes
    })
    times.push(performance.now())
    const query = await way.encrypt(inputs)
    times.push(performance.now())
    const answer = await way.evaluate(query)
    times.push(performance.now())
    return [
      ...times.slice(1).map((ms, at) => ms - times[at]!),
      keyBytes,
      query.length,
      answer.length,
    ]
  }
  return { name, sample }
}

/** For a width of 64, without biases and without any check. */
async function direct({ layout, layers }: Circuit): Promise<Way> {
  const seal = await initialize()
  const { degree, primes, weightScales } = parameterSets[layout.parameters]
  const parameters = new seal.EncryptionParameters(seal.SchemeType.ckks)
  parameters.setPolyModulusDegree(degree)
  parameters.setCoeffModulus(seal.CoeffModulus.Create(degree, new Int32Array(primes).fill(60)))
  const context = new seal.SEALContext(parameters, true, seal.SecLevelType.tc128)
  const [encoder, evaluator] = [new seal.CKKSEncoder(context), new seal.Evaluator(context)]
  const generator = new seal.KeyGenerator(context)
  const encryptor = new seal.Encryptor(context, generator.createPublicKey(), generator.secretKey())
  const { none } = seal.ComprModeType
  const kinds = keysOf(layout)
  const keys = kinds.map((kind) =>
    kind === 'relinearise' ? new seal.RelinKeys() : new seal.GaloisKeys(),
  )
  const encode = (slots: Float64Array, scale: number) => {
    const plain = new seal.Plaintext()
    encoder.encode(slots, scale, plain)
    return plain
  }
  const matrices = layers.map((layer, index) =>
    Array.from({ length: diagonalCount(layer) }, (_, at) => {
      const plain = encode(diagonalSlots(layout, layer, at), weightScales[index]!)
      for (let level = 0; level < 2 * index; level += 1)
        evaluator.plainModSwitchToNextInplace(plain)
      return plain
    }),
  )
  const rotate = (values: Ciphertext, part: number) =>
    evaluator.rotateVectorInplace(values, kinds[part] as number, keys[part] as GaloisKeys)
  const turned = Array.from({ length: 8 }, () => new seal.Ciphertext())
  const [values, term] = [new seal.Ciphertext(), new seal.Ciphertext()]
  const apply = (index: number) => {
    const diagonals = matrices[index]!
    for (const [at, one] of turned.entries()) {
      one.assign(turned[at - 1] ?? values)
      if (at > 0) rotate(one, 0)
    }
    for (let at = diagonals.length - 1, isFirst = true; at >= 0; at -= 1, isFirst = false) {
      evaluator.multiplyPlain(turned[at % 8]!, diagonals[at]!, isFirst ? values : term)
      if (!isFirst) evaluator.addInplace(values, term)
      if (at > 0 && at % 8 === 0) rotate(values, 1)
    }
    for (let blocks = diagonals.length; blocks < periodOf(layers[index]!.inputs); blocks *= 2) {
      term.assign(values)
      for (let left = blocks; left > 0; left -= 8) rotate(term, 1)
      evaluator.addInplace(values, term)
    }
    evaluator.rescaleToNextInplace(values)
  }
  return {
    keys: (count) => {
      for (const [part, kind] of kinds.entries()) {
        using key =
          kind === 'relinearise'
            ? generator.createRelinKeysSerializable()
            : generator.createGaloisKeysSerializableWithSteps(Int32Array.of(kind))
        const bytes = key.saveToArray(none)
        count(bytes.length)
        keys[part]!.loadFromArray(context, bytes)
      }
    },
    encrypt: (inputs) => {
      using plain = encode(packRows(layout, inputs), queryScale)
      using query = encryptor.encryptSymmetricSerializable(plain)
      return query.saveToArray(none)
    },
    evaluate: (query) => {
      values.loadFromArray(context, query)
      apply(0)
      if (layers.length > 1) {
        evaluator.squareInplace(values)
        evaluator.relinearizeInplace(values, keys.at(-1) as RelinKeys)
        evaluator.rescaleToNextInplace(values)
        apply(1)
      }
      return values.saveToArray(none)
    },
  }
}
