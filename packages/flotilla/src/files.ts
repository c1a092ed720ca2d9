/**
 * Files in contracts: `file()` in an input, and `download()` as an output. Browsers can import it.
 *
 * @module
 */

export { download, file } from './client/file-schemas.ts';
export type { FileRules } from './contract/file-fields.ts';
export type { Download, StoredFile, TextFile } from './contract/file-values.ts';
