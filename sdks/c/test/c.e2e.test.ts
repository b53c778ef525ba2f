import { globSync, mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { compliance } from '../../compliance/compliance.ts'

const folder = resolve(import.meta.dirname, '..')
const built = resolve(folder, '../../dist/sdks')
mkdirSync(built, { recursive: true })
const driver = resolve(built, 'c-driver')
const strict = ['-std=c23', '-Wall', '-Wextra', '-pedantic', '-Werror', '-g']
const sanitized = [...strict, '-fsanitize=address,undefined', '-fno-sanitize-recover']
const sources = ['myelin.c', 'myelin_jobs.c', ...globSync('compliance/*.c', { cwd: folder })]

compliance({
  language: 'C',
  needs: ['cc'],
  folder,
  build: ['cc', ...sanitized, '-o', driver, ...sources],
  driver: [driver],
})
