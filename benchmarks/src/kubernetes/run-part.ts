// The main process of a sandbox. Its argument names the part.
import { PARTS } from './parts.ts';

await using opened = new AsyncDisposableStack();
await PARTS.get(process.argv[2] ?? '')?.({ opened, directory: process.cwd() });
