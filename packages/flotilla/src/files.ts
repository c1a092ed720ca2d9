/**
 * Files in contracts: `file()` in an input, and `download()` as an output. Browsers can import it.
 *
 * @module
 */

export type { FileRules } from './contract/file-fields.ts';
export { download, file } from './contract/file-schemas.ts';
export type { Download, StoredFile, TextFile } from './contract/file-values.ts';
