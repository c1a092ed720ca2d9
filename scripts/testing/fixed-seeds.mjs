// Property tests draw the same cases in every run, so that a new failure comes from the change.
// FLOTILLA_SEED=random, or a number, draws others.
import * as fc from 'fast-check';

const seed = process.env.FLOTILLA_SEED ?? '20261124';
if (seed !== 'random') fc.configureGlobal({ seed: Number(seed) });
