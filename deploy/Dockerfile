# An image with the variables, directories, user and ports of the official "zookeeper" image. In a checkout:
#
#   npm pack
#   docker build --file deploy/Dockerfile --tag menagerie .
FROM node:26-bookworm-slim

ENV ZOO_CONF_DIR=/conf
ENV ZOOCFGDIR=/conf
ENV ZOO_DATA_DIR=/data
ENV ZOO_DATA_LOG_DIR=/datalog
ENV ZOO_LOG_DIR=/logs
# Lets a derived image add the optional packages with `npm install --global`.
ENV NODE_PATH=/usr/local/lib/node_modules
ENV PATH=/opt/menagerie/bin:$PATH

# The base image already has a user and a group with the id 1000, which owns the volumes of the official image.
RUN groupmod --new-name zookeeper node && usermod --login zookeeper node
RUN install -d -o 1000 -g 1000 /conf /data /datalog /logs

WORKDIR /opt/menagerie
COPY menagerie-*.tgz ./
RUN tar -xzf menagerie-*.tgz --strip-components=1 --no-same-owner && rm menagerie-*.tgz
RUN ln -s ../dist/bin/menagerie.js bin/menagerie && ln -s zkServer.sh bin/zkServer && ln -s zkCli.sh bin/zkCli

VOLUME ["/data", "/datalog", "/logs"]
EXPOSE 2181 2888 3888 8080
ENTRYPOINT ["/opt/menagerie/deploy/docker-entrypoint.sh"]
CMD ["zkServer.sh", "start-foreground"]
