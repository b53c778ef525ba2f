import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registryFetches } from '../docs/registry-fetches.ts'

/** The name is put in when the test runs, because the check also reads this file. */
const faultsOf = (text: string) => [...registryFetches(text.replaceAll('NAME', 'myelin'))]

test('a command that can fetch the package from a registry is refused', () => {
  for (const text of [
    'npx NAME up',
    'Type `npx\nNAME`.',
    'npx -y NAME@latest up',
    'npx --prefix app NAME up',
    'npx --package=NAME -- other',
    'npx NAME connect --no',
    'npx --no -- NAME mesh key | ssh server npx NAME connect',
    'npm exec -- NAME',
    'pnpm dlx NAME',
    'yarn dlx NAME',
    'bunx NAME',
    'uvx --from NAME other',
    'pipx run NAME',
    'install it first: npm install --global NAME`',
    'npm -g i NAME',
    'npm install ws \\\n  NAME@0.3.0',
    'pnpm add @NAME/node',
    'Run pip install NAME.',
    'python -m pip install -U "NAME[torch]"',
    'uv pip install torch NAME>=0.3',
    'pip3 install NAME==0.3.0',
    'uv add NAME',
    'cargo add NAME',
    'deno run npm:NAME',
    "import 'https://esm.sh/NAME/browser'",
    'agent:\n  image: NAME:0.4.0\n  command: [up]',
    'FROM NAME',
    'docker run --rm NAME:0.4.0 up',
    '{ "command": "npx", "args": ["NAME", "mcp"] }',
    '{\n  "command": "npx",\n  "args": [\n    "-y",\n    "NAME"\n  ]\n}',
    'command = "uvx"\nargs = ["NAME"]',
    'command: npx\nargs:\n  - -y\n  - NAME',
    "spawn('npm', [\n  'install',\n  'NAME',\n])",
  ])
    assert.equal(faultsOf(text).length, 1, text)
})

test('a command that takes the package from the machine is accepted', () => {
  for (const text of [
    'npx --no -- NAME up',
    '{ "command": "npx", "args": ["--no", "--", "NAME", "mcp"] }',
    'pnpm exec NAME install nats',
    'NAME mcp share notes -- npx -y @scope/server NAME',
    'npx node --conditions=@NAME/source scripts/wheel.ts',
    'npm install ./NAME-0.3.0.tgz && NAME up',
    'npm install ../NAME/NAME-0.3.0.tgz   # then NAME is there',
    'pip install NAME-0.3.0-py3-none-any.whl torch\nNAME up',
    'After `pip install torch`, run `NAME up`.',
    'cargo add NAME --path ../NAME/sdks/rust',
    'agent:\n  image: localhost/NAME:0.4.0',
    'docker run localhost/NAME:0.4.0 NAME up',
    'docker run --name NAME --volume NAME:/data node',
  ])
    assert.deepEqual(faultsOf(text), [], text)
})

test('a fault names its line', () => {
  assert.match(faultsOf('# Title\n\nnpx NAME up').join(), /^line 3: "npx" can fetch/)
})
