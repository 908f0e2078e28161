#!/bin/sh
read -r text
echo "echo of $text"
