// What dark domains keep in the home of an agent.

/** The folder with the home of each domain that the agent carries. */
export const domainsFolder = 'dark'
export { calledNamesPath } from '@myelin/feature'
