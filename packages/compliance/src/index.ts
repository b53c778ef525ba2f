/** Maps the controls of compliance frameworks to mechanisms of Myelin. Programs get it from `myelin`. */

export { frameworks } from './frameworks.ts'
export { type Mechanism, mechanisms } from './mechanisms.ts'
