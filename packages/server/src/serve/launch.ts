import type { App } from 'flotilla';
import type { Config, Settings } from '../config/config.ts';
import type { ConfigSources } from '../config/read-config.ts';

/** An app, its settings, and where these came from. */
export interface Launch {
	readonly app: App;
	readonly settings: Settings;
	readonly config: Config;
	readonly sources: ConfigSources;
}
