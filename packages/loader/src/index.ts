// For @flotilla/server, @flotilla/cli and @flotilla/simulator. Not a stable interface.

export { explainLoadFailure, placesOf } from './explain.ts';
export { installLoader, toJavaScript } from './hooks.ts';
export { consultedPaths } from './sources.ts';
