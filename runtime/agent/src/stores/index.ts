// Checks and repairs the files of a home, for the command. A running agent needs none of it.

export { damagedFileLines } from '../backup/damaged-files.ts'
export { type RepairedFile, repairHome } from './repair-home.ts'
