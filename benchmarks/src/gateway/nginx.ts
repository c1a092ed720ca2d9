import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findExecutable } from '../load/missing.ts';
import { type ReverseProxy, startReverseProxy } from '../load/reverse-proxy.ts';

/** Starts nginx with a worker for each core, keep-alive connections to the server, and no log. */
export async function startNginx(upstreamPort: number): Promise<ReverseProxy> {
	const binary = findExecutable('nginx');
	if (binary === undefined) throw new Error('nginx is not installed');
	return startReverseProxy((directory, port) => {
		const file = join(directory, 'nginx.conf');
		writeFileSync(file, configuration(directory, port, upstreamPort));
		return [binary, '-p', directory, '-c', file];
	});
}

function configuration(directory: string, port: number, upstreamPort: number): string {
	const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
	return `
daemon off;
worker_processes auto;
pid ${directory}/pid;
error_log stderr error;
events { worker_connections 1024; }
http {
	access_log off;
	${paths.map((name) => `${name}_temp_path ${directory}/${name};`).join('\n\t')}
	keepalive_requests 1000000000;
	upstream service {
		server 127.0.0.1:${upstreamPort};
		keepalive 64;
		keepalive_requests 1000000000;
	}
	server {
		listen 127.0.0.1:${port};
		location / {
			proxy_pass http://service;
			proxy_http_version 1.1;
			proxy_set_header Connection "";
			proxy_set_header Host $host;
			proxy_set_header X-Request-Id $request_id;
			add_header X-Request-Id $request_id;
		}
	}
}
`;
}
