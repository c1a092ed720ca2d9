# One image for all processes: FLOTILLA_SERVE chooses their services. `flotilla image` builds it.
ARG BASE=node:26-slim

FROM $BASE AS build
WORKDIR /project
COPY package.json package-lock.json ./
COPY vendor ./vendor
RUN npm ci --include=dev
COPY *.json *.ts ./
COPY src ./src
# Some versions of Node keep a compile cache for each user, so the user of the image builds.
USER 1000:1000
RUN node node_modules/flotilla/bin/flotilla.js build --out /tmp/app

FROM $BASE
ENV NODE_ENV=production FLOTILLA_HOST=0.0.0.0 FLOTILLA_DATA=/data
WORKDIR /app
# Only the build: no simulator, no bundler, and only the commands of production.
COPY --from=build --chown=0:0 /tmp/app ./
RUN mkdir /data && chown 1000:1000 /data
# A number, so that Kubernetes can tell that it is not root.
USER 1000:1000
# A process writes only here and to /tmp, so the rest may be read-only.
VOLUME /data
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=3s --start-period=10s \
	CMD ["node", "-e", "fetch(`http://127.0.0.1:${process.env.FLOTILLA_PORT ?? 8080}/health/ready`).then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
# Node itself, without a shell or npm around it, so that SIGTERM reaches it and it closes in peace.
CMD ["node", "node_modules/flotilla/bin/flotilla.js", "run"]
