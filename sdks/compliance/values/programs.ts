// Builds the clients of the table in other languages, each with its column of the table.

import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { javaLibraries } from '@myelin/fixtures/java-libraries'
import { runIn } from '../example.ts'
import { type Language, table } from './table.ts'

export interface Program {
  readonly needs: readonly string[]
  /** Builds it in an empty folder, and resolves with its command, which takes the two sockets. */
  build(folder: string): Promise<readonly string[]>
}

const here = import.meta.dirname
const sdks = resolve(here, '../..')

export const programs: Readonly<Record<Exclude<Language, 'typescript'>, Program>> = {
  python: {
    needs: ['python3'],
    build: async (folder) => [
      ...['env', `PYTHONPATH=${sdks}/python/src`, 'python3', '-B', join(here, 'client.py')],
      writeColumn(folder, 'python'),
    ],
  },
  go: {
    needs: ['go'],
    async build(folder) {
      const rows = column('go').map(([row, code]) => `"${row}": ${code},\n`)
      const imports = 'import ("context"; "math"; "math/big"; "myelin")'
      const module = `module table\ngo 1.27\nrequire myelin v0.0.0\nreplace myelin => "${sdks}/go"\n`
      writeFileSync(join(folder, 'go.mod'), module)
      writeFileSync(
        join(folder, 'rows.go'),
        `package main\n${imports}\nvar rows = map[string]any{\n${rows.join('')}}\n`,
      )
      copyFileSync(join(here, 'client.go'), join(folder, 'client.go'))
      await runIn(folder, ['go', 'build', '-o', 'client', '.'])
      return [join(folder, 'client')]
    },
  },
  java: {
    needs: ['java', 'javac', 'mvn'],
    async build(folder) {
      const rows = column('java').map(([row, code]) => `"${row}", ${code}`)
      const members = `record Order(String id) {}\nstatic final Map<String, Object> ALL = myelin.Json.object(${rows.join(',\n')});`
      writeFileSync(
        join(folder, 'Rows.java'),
        `import module java.base;\nclass Rows {\n${members}\n}\n`,
      )
      const path = `${folder}:${javaLibraries()}`
      const sources = ['-sourcepath', `${sdks}/java/src`, 'Rows.java', join(here, 'Client.java')]
      await runIn(folder, [
        'javac',
        '-J-XX:TieredStopAtLevel=1',
        '-cp',
        path,
        '-d',
        '.',
        ...sources,
      ])
      return ['java', '-XX:TieredStopAtLevel=1', '-cp', path, 'Client']
    },
  },
  rust: {
    needs: ['cargo'],
    async build(folder) {
      const built = resolve(sdks, '../dist/sdks/rust')
      const needed = `myelin = { path = "${sdks}/rust" }\nserde_json = { version = "1", features = ["float_roundtrip"] }`
      writeFileSync(
        join(folder, 'Cargo.toml'),
        `[package]\nname = "table"\nedition = "2024"\n[dependencies]\n${needed}\n`,
      )
      mkdirSync(join(folder, 'src'))
      copyFileSync(join(here, 'client.rs'), join(folder, 'src/main.rs'))
      await runIn(folder, ['cargo', 'build', '-q', '--target-dir', built])
      return [join(built, 'debug/table'), writeColumn(folder, 'rust')]
    },
  },
}

function column(language: keyof typeof programs): [row: string, code: string][] {
  return Object.entries(table).flatMap(([row, { [language]: code }]) =>
    code === undefined ? [] : [[row, code] as [string, string]],
  )
}

function writeColumn(folder: string, language: keyof typeof programs): string {
  const path = join(folder, 'rows.json')
  writeFileSync(path, JSON.stringify(Object.fromEntries(column(language))))
  return path
}
