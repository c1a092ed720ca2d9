import { Argument, type Command, Option } from 'commander';
import { collected } from '../terminal/arguments.ts';
import { addressOption } from './operator-command.ts';

const DATA = ['--data <DIR>', 'the data directory of the control plane', '.flotilla/mesh'] as const;
const RUNNING = [
	'--data <DIR>',
	'the data directory of the control plane (default: .flotilla/mesh)',
] as const;
const FILE = [
	'[FILE]',
	'the module that exports mesh({ ... }) (default: the setting mesh.policy, or mesh.ts)',
] as const;
const APP = [
	'--app <APP>',
	'the module or directory with the contracts (default: the app in this directory)',
] as const;
const CONFIG = [
	'--config <FILE>',
	'the configuration file, instead of flotilla.config.ts',
] as const;

/** `flotilla mesh`: the control plane, its operators, and services in other languages. */
export function addMesh(cli: Command): void {
	const parent = cli
		.command('mesh')
		.description('Run a service mesh with mutual TLS and access rules')
		.helpCommand(false);
	const add: Add = (name, description, example) =>
		parent
			.command(name)
			.description(description)
			.option('--json', 'print one JSON object per line')
			.addHelpText('after', `\nExamples:\n  ${example}`);
	add(
		'serve',
		'Run the certificate authority and control plane; reload FILE when it changes',
		'flotilla mesh serve mesh.ts --data /var/lib/mesh --listen 10.0.0.3:7401',
	)
		.argument(...FILE)
		.option(...APP)
		.option(...CONFIG)
		.option(...DATA)
		.option('--listen <HOST:PORT>', 'the address to listen on', '127.0.0.1:7401')
		.option(
			'--operations <HOST:PORT>',
			'the address for health, metrics and operators, who need FLOTILLA_ADMIN_TOKEN',
			'127.0.0.1:0',
		)
		.option(
			'--no-admin-token',
			'ignore FLOTILLA_ADMIN_TOKEN, so that operators need the data directory',
		)
		.option('--certificate-seconds <SECONDS>', 'the lifetime of certificates, 30 to 86400', '86400')
		.option(
			'--kubernetes <NAMESPACE>',
			'let pods in this namespace join with their service accounts',
		)
		.option(
			'--account <NAME=SERVICES>',
			'the services that pods of a service account may run; repeatable',
			collected,
		)
		.option('--config-map <NAME>', 'the ConfigMap in which to keep the authorities for new pods')
		.action(async (file, options) => (await import('../mesh/policy-file.ts')).serve(file, options));
	addOperators(add);
	addProcessCommands(add);
	add(
		'export',
		'Export the rules for Istio, Linkerd or Consul',
		'flotilla mesh export istio mesh.ts | kubectl apply -f -',
	)
		.addArgument(new Argument('<MESH>').choices(['istio', 'linkerd', 'consul']))
		.argument(...FILE)
		.option(...APP)
		.option(...CONFIG)
		.option('--namespace <NAME>', 'the Kubernetes namespace (default: the name of the app)')
		.action(async (to, file, options) =>
			(await import('../mesh/policy-file.ts')).exportTo(to, file, options),
		);
}

type Add = (name: string, description: string, example: string) => Command;

function addOperators(add: Add): void {
	const load = async () => {
		await (await import('../mesh/load-mesh.ts')).loadMesh();
		return import('../mesh/operators.ts');
	};
	add(
		'token',
		'Create a single-use join token, valid for 10 minutes',
		'flotilla mesh token orders,products',
	)
		.argument('<SERVICES>', 'the services that it may run, or gateway')
		.addOption(addressOption())
		.option(...RUNNING)
		.action(async (services, options) => (await load()).token(services, options));
	add('status', 'List processes, certificates and calls between services', 'flotilla mesh status')
		.addOption(addressOption())
		.option(...RUNNING)
		.action(async (options) => (await load()).status(options));
	add('rotate', 'Rotate the certificate authority without a restart', 'flotilla mesh rotate')
		.addOption(addressOption())
		.option(...RUNNING)
		.action(async (options) => (await load()).rotate(options));
	add(
		'remove',
		'Remove a process from the registry, and stop renewing its certificate',
		'flotilla mesh remove orders-5f0c2a91be47',
	)
		.argument('<PROCESS>', 'its name in flotilla mesh status')
		.addOption(addressOption())
		.option(...RUNNING)
		.action(async (process, options) => (await load()).remove(process, options));
}

function addProcessCommands(add: Add): void {
	const load = () => import('../mesh/processes.ts');
	const joining = (command: Command): Command =>
		command
			.argument(
				'<SERVICE>',
				'the name of the external service; its first start needs FLOTILLA_JOIN_TOKEN',
			)
			.addOption(
				new Option('--mesh <URL>', 'the URL of the control plane')
					.env('FLOTILLA_MESH')
					.default('https://127.0.0.1:7401'),
			)
			.option('--out <DIR>', 'the directory for its certificates (default: .flotilla/mesh-SERVICE)')
			.option('--release <VERSION>', 'the release of the service, for traffic splitting');
	joining(
		add(
			'join',
			'Start a certificate and xDS agent for an external service; print its environment',
			'eval "$(flotilla mesh join recommendations --out /run/mesh)" && python3 main.py',
		),
	)
		.option(
			'--listen <HOST:PORT>',
			'the address at which the service speaks the wire protocol, if it does',
		)
		.option('--foreground', 'run the agent in the foreground, for process supervisors')
		.action(async (service, options) => (await load()).join(service, options));
	joining(
		add(
			'proxy',
			'Run a mutual TLS proxy for a plain HTTP service',
			'flotilla mesh proxy recommendations --to 127.0.0.1:8000',
		),
	)
		.option('--to <HOST:PORT>', 'the address of the service, if it accepts requests')
		.option('--listen <HOST:PORT>', 'the address for incoming calls from the mesh', '127.0.0.1:0')
		.option('--port <PORT>', 'the port on 127.0.0.1 for outgoing calls', '7403')
		.action(async (service, options) => (await load()).proxy(service, options));
}
