// The bounds of reading tables.

/** Read from a file at once. Each piece becomes a batch, and the event loop has a turn after it. */
export const pieceBytes = 64 * 1024

/** A longer row is taken for a quote that is never closed, which would fill the memory. */
export const rowCharsMax = 16 * 1024 * 1024

/** The delimiter and the header are recognised in this many lines at the start of a file. */
export const layoutLines = 200

/** The start of a file is at most this long, however few lines it has. */
export const layoutCharsMax = rowCharsMax

/** After this many rows, a column that does not show its decimal mark takes that of the others. */
export const markRows = 10_000

/** The cells in a batch of a table that is not text. */
export const batchCells = 32 * 1024

/** An error shows this much of a cell or a name. */
export const shownCharsMax = 40

/** A row group of Parquet is read in pieces of at most so many cells, and about so many unpacked bytes. */
export const parquetPieceCells = 2 ** 22
export const parquetPieceBytes = 64 * 1024 * 1024

/** The rows of one row group, and the bytes of one column in it. A single page may hold them all. */
export const parquetGroupRowsMax = 2 ** 24
export const parquetColumnBytesMax = 256 * 1024 * 1024

/** A workbook is read as a whole. This bounds its file, and its XML when that is unpacked. */
export const workbookBytesMax = 128 * 1024 * 1024

/** Rows times columns up to the last value, summed over the sheets. Empty cells take memory too. */
export const workbookCellsMax = 2 ** 24
