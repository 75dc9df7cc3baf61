# The manual as a site. scripts/manual runs MkDocs with this file, and hooks.py makes the menu from docs/README.md.
site_name: Caisson
docs_dir: !ENV MANUAL_SOURCE
strict: true
use_directory_urls: false
hooks: [hooks.py]
plugins: [search]
extra:
  generator: false
theme:
  name: material
  font: false # They would come from the internet.
  features: [navigation.tabs, navigation.top]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: indigo}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: indigo}
