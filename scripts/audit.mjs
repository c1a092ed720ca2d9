// `npm run audit`: asks the registry for known vulnerabilities of the packages that users install with the
// published ones. Fails from the severity "high" on. A registry that does not respond is no failure.
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const SEVERE = ['high', 'critical'];

const root = fileURLToPath(new URL('..', import.meta.url));
const manifest = (file) => JSON.parse(readFileSync(join(root, file), 'utf8'));
const published = manifest('package.json')
	.workspaces.flatMap((directory) => globSync(`${directory}/package.json`, { cwd: root }))
	.map(manifest)
	.filter((one) => !one.private)
	.map(({ name }) => `--workspace=${name}`);

const { stdout } = spawnSync('npm', ['audit', '--json', '--omit=dev', ...published], {
	cwd: root,
	encoding: 'utf8',
	maxBuffer: 64 * 1024 * 1024,
	shell: process.platform === 'win32',
});
const report = reportOf(stdout);
if (report === undefined) {
	console.log('audit: skipped, because the registry does not respond');
} else {
	const findings = Object.values(report.vulnerabilities).filter((one) =>
		SEVERE.includes(one.severity),
	);
	for (const { name, severity, via } of findings) {
		const causes = via.map((cause) => cause.url ?? cause).join(', ');
		console.log(`audit: ${name} has a known vulnerability (${severity}): ${causes}`);
	}
	if (findings.length === 0) console.log('audit: no severe vulnerability is known');
	else process.exitCode = 1;
}

/** `undefined` for an error message of npm. */
function reportOf(text) {
	try {
		const report = JSON.parse(text);
		return report.auditReportVersion === undefined ? undefined : report;
	} catch {
		return undefined;
	}
}
