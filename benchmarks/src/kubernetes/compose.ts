import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { flotilla } from '../scaling/commands.ts';
import { PRINT_TOKEN, reportConsole } from './console.ts';
import { chargedOrders, startDatabase } from './database.ts';
import { IMAGES, SHOP_CONFIG } from './images.ts';
import { HOST } from './sandbox.ts';
import { eventually, type Site, sh, startServer } from './shell.ts';
import { Shopper } from './shopper.ts';

const PODMAN = `
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
[network]
network_backend = "netavark"`;

/** Runs the generated file with Docker Compose on podman. It has no mesh, and is down during an update. */
export async function onCompose(site: Site): Promise<void> {
	const variables = {
		SHOP_MESH: 'off',
		FLOTILLA_DATABASE: await startDatabase(site),
		FLOTILLA_FLEET_TOKEN: randomUUID(),
		FLOTILLA_ADMIN_TOKEN: randomUUID(),
	};
	writeFileSync(
		'.env',
		Object.entries(variables)
			.map(([key, value]) => `${key}=${value}\n`)
			.join(''),
	);
	await startPodman(site);
	await up('1');
	const shopper = await Shopper.at(`http://${HOST}:8080`);
	await shopper.during('restart a container', async () => {
		await sh('podman restart shop-shop-orders-1');
		await awaitHealth();
	});
	await shopper.during('update', () => up('2'), { mayFail: true });
	await shopper.checkOrders(chargedOrders);
	const token = await sh(`podman exec shop-shop-console-1 ${PRINT_TOKEN}`);
	const ids = await sh("podman ps --format '{{.ID}} {{.Names}}' | grep -v console | cut -c-12");
	await reportConsole('http://127.0.0.1:4318', token, ids.split('\n'));
}

async function startPodman(site: Site): Promise<void> {
	writeFileSync('containers.conf', PODMAN);
	writeFileSync('config.json', '{}');
	Object.assign(process.env, {
		CONTAINERS_CONF: `${site.directory}/containers.conf`,
		DOCKER_CONFIG: site.directory,
		DOCKER_HOST: 'unix:///run/podman.sock',
		STORAGE_DRIVER: 'overlay',
	});
	await sh('mkdir containers; mount --mkdir --bind containers /var/lib/containers');
	startServer(site, `podman system service --time 0 ${process.env.DOCKER_HOST}`);
	await eventually(() => sh('docker-compose ls'));
}

async function up(version: string): Promise<void> {
	const image = `localhost/shop:${version}`;
	const line = `deploy compose --config ${SHOP_CONFIG} --storage postgres --image ${image} --out .`;
	await flotilla(line.split(' '), { SHOP_MESH: 'off' });
	await sh(`
		(cd ${IMAGES}; podman tag $(podman pull --quiet oci:layout:${image}) ${image})
		docker-compose up --detach`);
	await awaitHealth();
}

/** Without systemd, podman runs health checks only on request. */
async function awaitHealth(): Promise<void> {
	const names = await sh("podman ps --all --format '{{.Names}}' | grep -v migrate");
	for (const name of names.split('\n'))
		await eventually(() => sh(`podman healthcheck run ${name}`));
}
