// Files of settings as people and programs write them, for property tests.

import * as fc from 'fast-check'

type Shape = string | readonly Shape[] | { readonly members: readonly (readonly [string, Shape])[] }

const object = (...members: (readonly [string, Shape])[]): Shape => ({ members })
const some = (members: Record<string, fc.Arbitrary<Shape>>): fc.Arbitrary<Shape> => {
  const one = Object.entries(members).map(([name, value]) => fc.tuple(fc.constant(name), value))
  // A name may come twice.
  return fc.array(fc.oneof(...one), { maxLength: 4 }).map((list) => object(...list))
}
const list = (element: fc.Arbitrary<Shape>) => fc.array(element, { maxLength: 2 })

const scalar = fc.constantFrom<Shape>(
  ...['1.50', '12345678901234567890', 'null', '"// }"', String.raw`"\u00e9 \"é😀\\"`],
)
const hook = fc.constantFrom(
  object(['command', '"say done"']),
  object([
    'hooks',
    [object(['type', '"command"'], ['command', '"other hook stop --client codex"'])],
  ]),
  object(['hooks', [object(['command', '"npx myelin hook prompt --client claude"'])]]),
  object(['hooks', []]),
)
const server = some({
  command: fc.constant('"mine"'),
  args: fc.constantFrom<Shape>([], ['"mcp"', '"--name"', '"a"']),
  env: some({ A: fc.constant('"b"'), XDG_DATA_HOME: fc.constant('"/other"') }),
  trust: fc.constant('false'),
})
const servers = some({ other: server, myelin: server })
const settings = some({
  theme: scalar,
  version: fc.constant('1'),
  mcpServers: servers,
  mcp: servers,
  permissions: some({
    allow: list(fc.constantFrom('"Read"', '"mcp__myelin"')),
    deny: list(scalar),
  }),
  hooks: some({ Stop: list(hook), stop: list(hook), UserPromptSubmit: list(hook) }),
})

/** What editors do to any text. */
function saved(text: fc.Arbitrary<string>): fc.Arbitrary<string> {
  const end = fc.constantFrom('', '\n', '\n\n', ' \n')
  return fc.tuple(text, end, fc.boolean(), fc.boolean()).map(([body, last, hasMark, isCrlf]) => {
    const whole = (hasMark ? '\ufeff' : '') + body + last
    return isCrlf ? whole.replaceAll('\n', '\r\n') : whole
  })
}

const gaps = fc.oneof(
  fc.constantFrom([''], [' '], ['\n'], ['\n\t'], ['\n    ']),
  fc.array(fc.constantFrom('', ' ', '\n  ', ' \n\n', ' // a, "b": }\n', '/* , ] */', ' //\n\t'), {
    minLength: 1,
  }),
)

export const jsonText: fc.Arbitrary<string> = saved(
  fc.oneof(
    { weight: 1, arbitrary: fc.constantFrom('', '// nothing yet', '{}', '{ }', '{\n}') },
    {
      weight: 9,
      arbitrary: fc.tuple(settings, gaps, fc.boolean()).map(([shape, spaces, hasLastComma]) => {
        let count = 0
        const gap = () => spaces[count++ % spaces.length]
        const write = (one: Shape): string => {
          if (typeof one === 'string') return one
          const parts =
            'members' in one
              ? one.members.map(([name, value]) => `"${name}":${gap()}${write(value)}`)
              : one.map(write)
          const comma = hasLastComma && parts.length > 0 ? ',' : ''
          const inside = parts.map((part) => gap() + part + gap()).join(',') + comma + gap()
          return 'members' in one ? `{${inside}}` : `[${inside}]`
        }
        return gap() + write(shape)
      }),
    },
  ),
)

const top = fc.subarray([
  '# [mcp_servers.myelin]',
  'model = "m" # large',
  'note = """\n[mcp_servers.myelin]\ncommand = "no"\n"""',
  "raw = '''\n[mcp_servers]'''",
  'when = 07:32:00',
  'grid = [\n  [1],\n[2], # rows\n]',
  '"mcp_servers.myelin".constructor = nan',
])

/** Each is a spelling of the servers: pairs at the top, and tables. */
const spellings: readonly (readonly [string, ...string[]])[] = [
  [''],
  ['mcp_servers = {}'],
  ['mcp_servers = { docs = { command = "docs" } } # all'],
  ['mcp_servers={myelin={command="x",env={A="b"}},docs.command="d"}'],
  ['mcp_servers = { myelin.command = "x", myelin.env.A = "b" }'],
  ['mcp_servers.docs.command = "docs"'],
  ['mcp_servers . "myelin".command = \'x\'\nz = 1'],
  ['mcp_servers.myelin = { }'],
  ['mcp_servers.myelin.env.A = "b"'],
  ['', '[mcp_servers]'],
  ['', '[mcp_servers.docs]\ncommand = "docs"', '[mcp_servers]\n\tmyelin = { command = "x" }'],
  ['', '[mcp_servers]\nmyelin.args = [\n  "mcp", # this\n]\ndocs.command = "d"'],
  ['', '[mcp_servers."myelin"] # mine\n  command = "x" # here'],
  ['', "[ 'mcp_servers' . myelin ]"],
  ['', '[mcp_servers.myelin]\ncommand = "x"', '[mcp_servers.myelin.env]\nA = "b"'],
  ['', '[mcp_servers.myelin.env]\nXDG_DATA_HOME = "/other"', '[mcp_servers.myelin.tools.who]'],
  ['', '[mcp_servers.myelin]\nenv.A = "b"\ndefault_tools_approval_mode = "prompt"'],
  ['', '[mcp_servers.myelin2]\ncommand = "x"', '[profiles.a.mcp_servers.myelin]\ncommand = "y"'],
]

export const tomlText: fc.Arbitrary<string> = saved(
  fc
    .tuple(top, fc.constantFrom(...spellings), fc.constantFrom('\n', '\n\n', '\n# next\n'))
    .chain(([pairs, [own, ...tables], gap]) => {
      const others = ['[tui]\nanimations = false', '[[rules]]\na = 1', '[[rules]] # none']
      return fc
        .subarray(others)
        .chain((more) => {
          const all = [...tables, ...more]
          return fc.shuffledSubarray(all, { minLength: all.length })
        })
        .map((all) => [...pairs, own, ...all].filter((part) => part !== '').join(gap))
    }),
)
