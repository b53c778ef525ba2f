// Keeps each `test` folder to its own package, the fixtures out of the product, and private packages out of examples. Pure.

import { posix } from 'node:path'

const imports = /(?:\bfrom |\bimport\(\s*|^import )'([^']+)'/gm
/** Captures the owner. `scripts/test` is left out: it holds the runner, which others may use. */
const testFolder =
  /^((?:packages|features|integrations|runtime|apps|sdks|lab)\/[^/]+\/|lab\/)test\//
const productFolder = /^(?:packages|features|integrations|runtime|apps|lab)\/[^/]+\/src\//
const example = /^examples\/.*(?<!\.test\.ts)$/

/** `sources` has the text of each file by its path from the root of the repository. */
export function* testFolderFaults(sources: ReadonlyMap<string, string>): Generator<string> {
  for (const [path, source] of sources)
    for (const [, named = ''] of source.matchAll(imports)) {
      if (named.startsWith('@myelin/fixtures') && productFolder.test(path))
        yield `${path} imports ${named}, which is not shipped`
      if (named.startsWith('@myelin/') && example.test(path))
        yield `${path} imports ${named}, so nobody can copy it; import from "myelin"`
      if (!named.startsWith('.')) continue
      const [, owner] = testFolder.exec(posix.join(posix.dirname(path), named)) ?? []
      if (owner !== undefined && !path.startsWith(owner))
        yield `${path} imports ${named} from the tests of another package; move that file to lab/fixtures`
    }
}
