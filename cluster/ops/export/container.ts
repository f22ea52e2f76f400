/** The image that runs Juno's nodes and gateway in containers. */
import { junoVersion } from "../../../config/version.ts";

/** Only the package may get into the image: the folder may also hold keys. */
export const dockerIgnore = "*\n!juno-bft-*.tgz\n";

/** The user `node` of the base image, which owns files in volumes. */
export const containerUser = 1000;

/**
 * Whether an image was built here and is in no registry. Such a name must never be pulled: a public registry may have a stranger's image of
 * that name, which would get the nodes' keys.
 */
export function isLocalImage(image: string): boolean {
  return !image.includes("/");
}

/** Built in a folder with the package's tarball; those of other versions may be there too. */
export const dockerfile: string = `# The image of Juno's nodes and gateway. Build it in this folder, next to the package that npm pack writes:
#   docker build --tag juno .
# No image has been built from this file yet: try the first one before you rely on it.
FROM node:26-slim
COPY juno-bft-${junoVersion()}.tgz /tmp/juno-bft.tgz
RUN npm install --global --omit=dev /tmp/juno-bft.tgz && rm -r /tmp/juno-bft.tgz /root/.npm
ENV MALLOC_ARENA_MAX=2
USER node
WORKDIR /home/node
ENTRYPOINT ["juno"]
CMD ["--help"]
`;
