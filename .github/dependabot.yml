version: 2
updates:
  # The bundled libraries are devDependencies, and so are their dependencies.
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    allow:
      - dependency-type: all
    groups:
      minor-and-patch:
        update-types: [minor, patch]
    ignore:
      # Its major version follows `engines`.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: npm
    directory: /dev-tools
    schedule:
      interval: monthly

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly

  - package-ecosystem: docker
    directory: /deploy
    schedule:
      interval: monthly
