/**
 * The flags of each measured server on Node.js. It waits while the others warm up and have their rounds. In an idle process
 * V8 would reduce the heap and discard most of the optimized code with it, so the rounds would measure the compiler, most
 * of all for the subject that comes first.
 */
export const nodeFlags: readonly string[] = ['--no-memory-reducer'];
