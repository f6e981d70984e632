# An image with the variables, directories, user and ports of the official "zookeeper" image. In a checkout:
#
#   npm pack
#   docker build --file deploy/Dockerfile --tag menagerie .
#
# --build-arg WITH_S3=true and --build-arg WITH_KERBEROS=true add the optional packages.
#
# A container that starts as root makes user 1000 the owner of the server's directories, and then runs as that user.
# Servers cannot share a volume. JVMFLAGS, SERVER_JVMFLAGS and ZK_SERVER_HEAP work as they do for zkServer.sh.
FROM node:26-bookworm-slim

ENV ZOO_CONF_DIR=/conf
ENV ZOOCFGDIR=/conf
ENV ZOO_DATA_DIR=/data
ENV ZOO_DATA_LOG_DIR=/datalog
ENV ZOO_LOG_DIR=/logs
# Lets the server find the optional packages, which are installed globally.
ENV NODE_PATH=/usr/local/lib/node_modules
ENV PATH=/opt/menagerie/bin:$PATH

# The base image already has a user and a group with the id 1000, which owns the volumes of the official image.
RUN groupmod --new-name zookeeper node && usermod --login zookeeper node
RUN install -d -o 1000 -g 1000 /conf /data /datalog /logs

# Health checks and watchdogs that were written for the official image call these programs.
RUN apt-get update && \
    apt-get install --yes --no-install-recommends ca-certificates curl netcat-openbsd procps wget && \
    rm -rf /var/lib/apt/lists/*

ARG WITH_S3=false
RUN if [ "$WITH_S3" = true ]; then \
      npm install --global --ignore-scripts @aws-sdk/client-s3@3 && npm cache clean --force; \
    fi

# The addon is compiled against this image's Node.js, and the compiler is removed again.
ARG WITH_KERBEROS=false
RUN if [ "$WITH_KERBEROS" = true ]; then \
      apt-get update && \
      apt-get install --yes --no-install-recommends libgssapi-krb5-2 g++ make python3 libkrb5-dev && \
      npm install --global --ignore-scripts kerberos@7 && \
      node "$NODE_PATH/npm/node_modules/node-gyp/bin/node-gyp.js" rebuild \
        --directory="$NODE_PATH/kerberos" --nodedir=/usr/local && \
      apt-get purge --yes --auto-remove g++ make python3 libkrb5-dev && \
      npm cache clean --force && rm -rf /var/lib/apt/lists/* && \
      node -e "require('kerberos')"; \
    fi

WORKDIR /opt/menagerie
# A checkout may also hold the packages of other versions.
COPY menagerie-0.12.0.tgz ./
RUN tar -xzf menagerie-*.tgz --strip-components=1 --no-same-owner && rm menagerie-*.tgz
RUN ln -s ../dist/bin/menagerie.js bin/menagerie && ln -s zkServer.sh bin/zkServer && ln -s zkCli.sh bin/zkCli

VOLUME ["/data", "/datalog", "/logs"]
EXPOSE 2181 2888 3888 8080
ENTRYPOINT ["/opt/menagerie/deploy/docker-entrypoint.sh"]
CMD ["zkServer.sh", "start-foreground"]
