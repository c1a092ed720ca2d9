// Prints the trace hashes of some seeds, so that a test can compare them across processes and
// versions.
import { hashes } from './hashes.ts';

console.log(await hashes((process.argv[2] ?? '').split(',').map(Number)));
