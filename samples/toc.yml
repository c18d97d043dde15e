- name: Overview
  href: README.md
- name: A first question
  href: Quickstart/README.md
- name: The program of the man page
  href: Callbacks/README.md
- name: A partition, without a cluster
  href: Partition/README.md
- name: A benchmark harness
  href: Harness/README.md
- name: Work only while quorate
  href: Monitor/README.md
- name: A worker with a lease
  href: Worker/README.md
- name: One leader
  href: Leader/README.md
- name: A table that all share
  href: Table/README.md
- name: A web service
  href: Web/README.md
- name: A container
  href: Container/README.md
- name: A C program
  href: Libquorum/README.md
- name: A test project
  href: TestProject/README.md
- name: An F# script
  href: Script/README.md
