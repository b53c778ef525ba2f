// Compiles samples in C, Go, Java and Rust against the SDK of their language. A fragment is a row of statements, which gets a
// function around it.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { javaLibraries } from '@myelin/fixtures/java-libraries'
import { root } from '@myelin/fixtures/samples/pages'
import type { Language, Sample } from '@myelin/fixtures/samples/sample'
import { runTool } from '@myelin/testkit'

export interface Compiler {
  readonly program: string
  /** What stands before the name of the last file. */
  readonly words: readonly string[]
  around(statements: string): string
  files(code: string): Readonly<Record<string, string>>
}

const sdks = join(root, 'sdks')

export const compilers: Readonly<Partial<Record<Language, Compiler>>> = {
  c: {
    program: 'cc',
    words: ['-std=c23', '-Wall', '-Werror', `-I${sdks}/c`, '-c'],
    around: (statements) =>
      `#include <stdio.h>\n#include "myelin.h"\nint main(void) {\n${statements}}\n`,
    files: (code) => ({ 'sample.c': code }),
  },
  go: {
    program: 'go',
    words: ['vet'],
    around: (statements) => {
      const used = ['fmt', 'myelin', 'time'].filter((name) => statements.includes(`${name}.`))
      const imports = ['context', ...used].map((name) => `import "${name}"\n`).join('')
      return `package sample\n${imports}func Run(ctx context.Context) error {\n${statements}return nil\n}\n`
    },
    files: (code) => ({
      'go.mod': `module sample\ngo 1.27\nrequire myelin v0.0.0\nreplace myelin => "${sdks}/go"\n`,
      'sample.go': code,
    }),
  },
  java: {
    program: 'javac',
    // The compiler ends before the optimizing compiler of its JVM has paid off.
    get words() {
      const sources = ['-cp', javaLibraries(), '-sourcepath', `${sdks}/java/src`]
      return ['-J-XX:TieredStopAtLevel=1', '-d', '.', ...sources]
    },
    around: (statements) =>
      `import java.util.*;\nimport myelin.*;\nclass Sample { void run() {\n${statements}} }\n`,
    files: (code) => ({ [`${/\bclass (\w+)/.exec(code)?.[1]}.java`]: code }),
  },
  rust: {
    program: 'cargo',
    words: ['check', '--quiet', '--manifest-path'],
    around: (statements) =>
      `use myelin::*;\nuse std::time::*;\nfn main() -> Result<(), Error> {\n${statements}Ok(())\n}\n`,
    files: (code) => ({
      'src/main.rs': code,
      'Cargo.toml': `[package]\nname = "sample"\nversion = "0.0.0"\nedition = "2024"\n[dependencies]\nmyelin = { path = "${sdks}/rust" }\n`,
    }),
  },
}

export async function compile(sample: Sample, compiler: Compiler, parent: string): Promise<void> {
  const cwd = mkdtempSync(join(parent, `${sample.tag}-`))
  const code = sample.isFragment ? compiler.around(sample.code) : sample.code
  const files = compiler.files(code)
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), text)
  }
  const words = [...compiler.words, ...Object.keys(files).slice(-1)]
  const ran = await runTool(compiler.program, words, { cwd, timeoutMs: 150_000 })
  assert.equal(ran.code, 0, ran.stdout + ran.stderr)
}
