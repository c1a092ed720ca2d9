// For @flotilla/cli: reads the configuration of a project without loading the runtime. Not a stable interface.

export { runLimitsOf } from './config/limits.ts';
export { readSettings } from './project/project-settings.ts';
