// What dark domains keep in the home of an agent.

/** The folder with the home of each domain that the agent carries. */
export const domainsFolder = 'dark'
/** The document with the names that the agent has called. It lies in the database of the home, if that has one. */
export const calledNamesPath = 'myelin-dark-names.json'
