// Collects the operators and constants of an ONNX graph.

import { encodeTensor, type Fields, type OnnxNode, type TensorValues } from './onnx-message.ts'

/** The operators for classical machine learning, which look up texts. */
export const textDomain = 'ai.onnx.ml'

/** Its values get names that no input has. */
export class GraphWriter {
  readonly nodes: OnnxNode[] = []
  readonly tensors: Fields[] = []
  readonly #inputs: ReadonlySet<string>
  #count = 0

  constructor(inputs: readonly string[]) {
    this.#inputs = new Set(inputs)
  }

  apply(type: string, inputs: readonly string[], attributes: OnnxNode['attributes'] = {}): string {
    const output = this.#name()
    const domain = type === 'LabelEncoder' && { domain: textDomain }
    this.nodes.push({ type, inputs, output, attributes, ...domain })
    return output
  }

  constant(values: TensorValues, shape: readonly number[] = []): string {
    const name = this.#name()
    this.tensors.push(encodeTensor(name, shape, values))
    return name
  }

  /** One float, or a row of them. */
  floats(values: number | readonly number[]): string {
    return typeof values === 'number'
      ? this.constant(Float32Array.of(values))
      : this.constant(Float32Array.from(values), [values.length])
  }

  /** Turns a value for each row into a matrix with one column. */
  column(values: string): string {
    return this.apply('Unsqueeze', [values, this.constant([1], [1])])
  }

  output(name: string, values: string): void {
    this.nodes.push({ type: 'Identity', inputs: [values], output: name })
  }

  #name(): string {
    do this.#count += 1
    while (this.#inputs.has(`step.${this.#count}`))
    return `step.${this.#count}`
  }
}
