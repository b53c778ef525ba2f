/** The file that is read if none is named and it exists. */
export const fileByDefault = 'myelin.toml'
