// Keeps each `test` folder to its own package, the fixtures out of the product, and examples to what users can copy. Pure.

import { posix } from 'node:path'

const imports = /(?:\bfrom |\bimport\(\s*|^import )'([^']+)'/gm
/** Captures the owner. `scripts/test` is left out: it holds the runner, which others may use. */
const testFolder =
  /^((?:packages|features|integrations|runtime|apps|sdks|lab)\/[^/]+\/|lab\/)test\//
const productFolder = /^(?:packages|features|integrations|runtime|apps|lab)\/[^/]+\/src\//

/** `sources` has the text of each file by its path from the root of the repository. */
export function* testFolderFaults(sources: ReadonlyMap<string, string>): Generator<string> {
  for (const [path, source] of sources)
    for (const [, named = ''] of source.matchAll(imports)) {
      if (named.startsWith('@myelin/fixtures') && productFolder.test(path))
        yield `${path} imports ${named}, which is not shipped`
      const file = named.startsWith('.') ? posix.join(posix.dirname(path), named) : undefined
      const isInternal = named.startsWith('@myelin/') || file?.startsWith('examples/') === false
      if (isInternal && path.startsWith('examples/'))
        yield `${path} imports ${named}, so nobody can copy it; import from "myelin", or move a test to lab/examples/test`
      const [, owner] = testFolder.exec(file ?? '') ?? []
      if (owner !== undefined && !path.startsWith(owner))
        yield `${path} imports ${named} from the tests of another package; move that file to lab/fixtures`
    }
}
