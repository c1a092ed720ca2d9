# One image for all processes: FLOTILLA_SERVE chooses their services. `flotilla image` builds it.
ARG BASE=node:24-slim

FROM $BASE AS packages
WORKDIR /app
COPY package.json package-lock.json ./
COPY vendor ./vendor
# Leaves out @flotilla/cli and the simulator. `flotilla run`, `migrate` and `admin` are in @flotilla/server.
RUN npm ci --omit=dev
# The base has a Node already. The one that npm may have brought takes 150 MB.
RUN rm -rf node_modules/node-linux-* node_modules/.bin/node

FROM $BASE
ENV NODE_ENV=production NODE_COMPILE_CACHE=/app/.cache FLOTILLA_HOST=0.0.0.0 FLOTILLA_DATA=/data
WORKDIR /app
COPY --from=packages /app/node_modules ./node_modules
COPY *.json *.ts ./
COPY src ./src
RUN mkdir /data .cache && chown 1000:1000 /data .cache
# A number, so that Kubernetes can tell that it is not root.
USER 1000:1000
# Compiles the app now instead of at each start. Its modules may fail here, without their secrets.
RUN node --import @flotilla/loader/register -e "Promise.allSettled(['./src/app.ts', './flotilla.config.ts', '@flotilla/server', '@flotilla/server/cli', '@flotilla/gateway'].map((name) => import(name))).then(() => process.exit())"
# A process writes only here and to /tmp, so the rest may be read-only.
VOLUME /data
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=3s --start-period=10s \
	CMD ["node", "-e", "fetch(`http://127.0.0.1:${process.env.FLOTILLA_PORT ?? 8080}/health/ready`).then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
# Node itself, without a shell or npm around it, so that SIGTERM reaches it and it closes in peace.
CMD ["node", "node_modules/flotilla/bin/flotilla.js", "run"]
