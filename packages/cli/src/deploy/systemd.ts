import type { Files } from './files.ts';
import { commandOf, proxyVariables, type Release, secretsOf } from './release.ts';

/** Describes one unit. If the app has several processes, `flotilla up` supervises and scales them in it. */
export function systemdFiles(release: Release): Files {
	const { app, groups, storage } = release;
	const instances = groups.reduce((sum, { max }) => sum + max, 0);
	const line = (verb: 'run' | 'migrate' | 'up'): string =>
		['/usr/bin/env', ...commandOf(release, verb)].join(' ');
	// `flotilla up` stops the gateway first, and then the services.
	const stopSeconds = release.stopSeconds * (instances === 1 ? 1 : 2);
	const migrate = `ExecStartPre=${line('migrate')}\nTimeoutStartSec=1h\n`;
	const proxies = Object.entries(proxyVariables(release)).map(
		([name, value]) => ` ${name}=${value}`,
	);
	return {
		[`${app}.service`]: `[Unit]
Description=${app}
Wants=network-online.target
After=network-online.target

[Service]
# The project, after \`npm ci --omit=dev\`.
WorkingDirectory=/opt/${app}
# Mode 0600, with ${secretsOf({ ...release, servers: [] }).join(', ')}.
EnvironmentFile=/etc/${app}.env
Environment=NODE_ENV=production FLOTILLA_DATA=%S/${app}/data${proxies.join('')}
${storage === 'postgres' ? migrate : ''}ExecStart=${instances === 1 ? `${line('run')} --cpus ${groups[0]?.cpus}` : line('up')}
Restart=always
RestartSec=1
# Only the main process gets SIGTERM. It stops the others in order.
KillMode=mixed
TimeoutStopSec=${stopSeconds}
MemoryMax=${groups.reduce((sum, { max, memoryMiB }) => sum + max * memoryMiB, 0)}M
DynamicUser=yes
StateDirectory=${app}
StateDirectoryMode=0700
ProtectHome=yes
PrivateDevices=yes
CapabilityBoundingSet=

[Install]
WantedBy=multi-user.target
`,
	};
}
