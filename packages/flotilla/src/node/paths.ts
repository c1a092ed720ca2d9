// Paths in the syntax of this operating system. Relative ones start at the working directory of the process.
export { basename, dirname, join, relative, resolve } from 'node:path';
