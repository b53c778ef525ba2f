export { freePort } from '@myelin/testkit'
